// Opens the stores that a server's configuration names.
#pragma once

#include "config/config.hpp"
#include "storage/backup/store/directory_store.hpp"
#include "storage/backup/store/open.hpp"

#include <atomic>
#include <memory>

namespace zabd::server {

/// zabd.archive.store, for a running server.
[[nodiscard]] inline std::unique_ptr<backup::Store> open_bucket(const config::Config& config,
                                                                const std::atomic<bool>& stopping) {
    const auto layout = config.layout();
    return backup::open_rclone_store(config.backup.archive_store,
                                     {.staging = layout.file(storage::SideFile::kStoreOutbox),
                                      .environment_file = config.backup.archive_environment_file,
                                      .stopping = &stopping});
}

/// The directory, which is quicker, or else the bucket. nullptr: there is neither.
[[nodiscard]] inline std::unique_ptr<backup::Store> open_own_archive(const config::Config& config,
                                                                     const std::atomic<bool>& stopping) {
    const auto& directory = config.backup.archive_directory;
    if (!directory.empty()) return std::make_unique<backup::DirectoryStore>(storage::real_file_system(), directory);
    return config.backup.archive_store.empty() ? nullptr : open_bucket(config, stopping);
}

}  // namespace zabd::server
