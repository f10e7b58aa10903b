// All destinations of a server's archive. Each has a thread and a position, so one that fails holds back no other.
// The exception: beside a directory, the command gets that directory's files (storage/backup/forwarder.hpp).
#pragma once

#include "server/maintenance/archive_thread.hpp"
#include "server/maintenance/revocable_files.hpp"
#include "storage/backup/archiver.hpp"

#include <optional>
#include <vector>

namespace zabd::server {

class Archives {
public:
    /// `config` must have a destination. The references must outlive the object. Create it before the storage starts,
    /// so that no log is discarded.
    Archives(const config::Config& config, DataAccess& access);

    /// False: a thread hangs. It then changes no further file.
    bool stop();

    // As those of ArchiveThread, with the outcome of the destination that is furthest behind.
    void archive_now(DataAccess::Archived done);
    [[nodiscard]] std::optional<Zxid> zxid() const;
    [[nodiscard]] ArchiveStats stats() const;

private:
    void start_forwarder();
    void start_local();
    void start_bucket();
    [[nodiscard]] ArchiveThreadOptions of_archiver(const char* key, backup::ArchiverOptions options);
    [[nodiscard]] backup::OpenStore command_in(const std::filesystem::path& directory) const;

    const config::Config& config_;
    DataAccess& access_;
    RevocableFiles files_{storage::real_file_system()};
    std::optional<ArchiveThread> forwarder_;  // outlives local_, which calls it
    std::optional<ArchiveThread> local_;      // the directory, or else the command
    std::optional<ArchiveThread> bucket_;
    std::vector<ArchiveThread*> all_;
};

}  // namespace zabd::server
