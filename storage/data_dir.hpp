// A data directory that this process has locked.
//
// Errors    ErrorKind::kInUse if another process holds the lock (the text names its pid). ErrorKind::kUnsupported for a
//           directory with ZooKeeper's own files (version-2), which are left untouched, for unfinished new data, and
//           for a network file system. Those of format_file.hpp.
#pragma once

#include "base/result.hpp"
#include "base/system/descriptor.hpp"
#include "storage/layout.hpp"

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace zabd::storage {

class DataDir {
public:
    /// Creates what is missing, durably.
    static Result<std::unique_ptr<DataDir>> open(const Layout& given);
    /// For a repair: creates and locks the directories, whatever is in them.
    static Result<std::unique_ptr<DataDir>> reclaim(const Layout& given, std::uint64_t identity);

    /// It is split only if the two directories really differ.
    [[nodiscard]] const Layout& layout() const { return layout_; }
    /// As in the format.
    [[nodiscard]] std::uint64_t identity() const { return identity_; }

private:
    DataDir(Layout layout, std::uint64_t identity) : layout_(std::move(layout)), identity_(identity) {}
    Result<void> lock(const std::filesystem::path& path);

    Layout layout_;
    std::uint64_t identity_;
    std::vector<Descriptor> lock_descriptors_;
};

// The checks below create and change nothing.

/// The layout that DataDir::open() would use, or its error, as far as that can be known without opening the directory.
Result<Layout> check_data_dir(const Layout& given);
/// ErrorKind::kInUse if a server has the directory open. Works on a read-only disk.
Result<void> check_unlocked(const Layout& side);
/// The pid in the lock file of a directory that is in use; 0 if the holder wrote none. nullopt: it is not in use.
[[nodiscard]] std::optional<pid_t> lock_holder(const std::filesystem::path& root);

/// Keeps other servers out of a closed data directory while the only intact state is in this process's memory. They
/// would serve the remaining files, and the repair would then overwrite their writes.
///
/// The lock is on dataDir itself, because zabd/lock may be among the files that were removed. If dataDir is missing
/// too, nothing is reserved.
class DataDirReservation {
public:
    explicit DataDirReservation(const std::filesystem::path& root);

private:
    Descriptor descriptor_;
};

}  // namespace zabd::storage
