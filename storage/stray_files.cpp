#include "storage/stray_files.hpp"

#include "storage/disk/file.hpp"
#include "storage/log/format.hpp"
#include "storage/zookeeper/directory.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <array>
#include <string>

namespace zabd::storage {

namespace fs = std::filesystem;

bool holds_data(const fs::path& directory) {
    if (std::error_code ignored; !fs::is_directory(directory, ignored)) return false;
    const auto names = real_file_system().list(directory);
    return !names || std::ranges::any_of(*names, [](const std::string& name) {
        return segment_number(name) || name == "data.mdb" || name == "head" || zxid_of_name(kSnapshotKind, name) ||
               zxid_of_name(kLogKind, name);
    });
}

bool is_stray(const fs::path& entry) {
    constexpr std::array kPatterns{"lost+found", ".*", "*~", "#*#", "*.bak", "*.tmp", "*.pid"};
    const auto name = entry.filename();
    if (name == kZookeeperVersion) return !holds_data(entry);
    if (std::error_code ignored; fs::is_directory(fs::symlink_status(entry, ignored)) && fs::is_empty(entry, ignored))
        return true;
    return std::ranges::any_of(kPatterns,
                               [&](const char* pattern) { return ::fnmatch(pattern, name.c_str(), 0) == 0; });
}

}  // namespace zabd::storage
