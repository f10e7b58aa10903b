// The files of ZooKeeper 3.9's commands snapshot and restore: a snapshot that ends with its zxid.
//
// Errors    those of the source, the disk, and storage/zookeeper/snapshot_file.hpp.
#pragma once

#include "core/imported_state.hpp"
#include "storage/backup/source.hpp"

#include <filesystem>

namespace zabd::backup {

/// Writes the source's checkpoint, at the source's pace. Returns its zxid.
Result<Zxid> write_zookeeper_snapshot(Source& source, const std::filesystem::path& path);

/// Also reads files of earlier releases, which lack the zxid: the state then has the highest one of its nodes.
/// nullptr: the file is intact, but its state takes more memory than `bytes_max`.
Result<std::unique_ptr<core::ImportedState>> load_zookeeper_snapshot(const std::filesystem::path& path,
                                                                     std::uint64_t bytes_max);

}  // namespace zabd::backup
