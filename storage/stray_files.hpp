// Tells data from what editors, file systems and ZooKeeper's scripts leave in a directory.
//
// Only the names that zabd and ZooKeeper give to logs, checkpoints and snapshots are data. A directory that cannot be
// listed may hold anything.
#pragma once

#include <filesystem>

namespace zabd::storage {

/// For version-2, or the directory of a log or checkpoint. False if there is no such directory.
[[nodiscard]] bool holds_data(const std::filesystem::path& directory);

/// Whether a directory with this entry still counts as empty. Any other file suggests a mistyped path.
[[nodiscard]] bool is_stray(const std::filesystem::path& entry);

}  // namespace zabd::storage
