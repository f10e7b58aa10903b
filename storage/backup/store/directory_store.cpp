#include "storage/backup/store/directory_store.hpp"

#include <chrono>

namespace zabd::backup {

Result<void> DirectoryStore::remove(std::span<const std::string> names) {
    for (const auto& name : names) ZABD_TRY(files_.remove(traits().staging / name));
    return files_.sync_directory(traits().staging);
}

bool DirectoryStore::was_just_written(const std::string& name) const {
    constexpr std::chrono::seconds kQuiet{2};
    std::error_code error;
    const auto written = std::filesystem::last_write_time(traits().staging / name, error);
    const auto now = std::chrono::file_clock::now();
    return !error && written >= now - kQuiet && written <= now + kQuiet;
}

}  // namespace zabd::backup
