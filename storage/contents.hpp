// Questions about what a data directory contains. Only the names that zabd and ZooKeeper give to logs, checkpoints and
// snapshots count as data.
//
// Effects   none on the disk.
// Errors    A directory that is missing is empty. One that cannot be read gives an error, because it may hold anything.
#pragma once

#include "base/result.hpp"
#include "storage/disk/file.hpp"
#include "storage/layout.hpp"

#include <filesystem>
#include <optional>
#include <set>
#include <vector>

namespace zabd::storage {

/// Those that have a directory: a log, a checkpoint, or its spare (checkpoint/spare_directory.hpp).
Result<std::set<Generation>> generations_in(Volume& files, const Layout& layout);
/// Newest first.
Result<std::vector<Layout>> quarantines_in(Volume& files, const Layout& layout);
/// Former data of zabd or ZooKeeper beside a home, such as zabd.old. Empty: there are none. Skips what it may not read,
/// such as lost+found.
Result<std::filesystem::path> data_set_aside(Volume& files, const Layout& layout);
Result<std::size_t> count_segments(Volume& files, const std::filesystem::path& log);
/// The newest generation that was ever complete: a generation's log is created last.
Result<std::optional<Generation>> newest_with_log(Volume& files, const Layout& layout);
/// For version-2, or the directory of a log or checkpoint.
Result<bool> holds_data(Volume& files, const std::filesystem::path& directory);
/// The same for all generations.
Result<bool> holds_data(Volume& files, const Layout& layout);

}  // namespace zabd::storage
