#include "storage/backup/store/directory_store.hpp"

#include <sys/stat.h>

#include <chrono>

namespace zabd::backup {

std::optional<ObjectInfo> DirectoryStore::info_of(const std::string& name) const {
    struct stat status{};
    if (::stat((traits().staging / name).c_str(), &status) != 0) return std::nullopt;
    return ObjectInfo{static_cast<std::uint64_t>(status.st_size),
                      status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1'000'000};
}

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
