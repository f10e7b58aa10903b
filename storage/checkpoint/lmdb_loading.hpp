// Reads the whole checkpoint in one scan: sessions and ACL lists, then nodes with their data.
//
// Threads   Another thread reads and checks the nodes. The visitor is called on the caller's.
// Errors    ErrorKind::kCorrupt for an invalid record, a wrong count or a wrong sum; and those of the visitor.
#pragma once

#include "base/result.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "storage/checkpoint/format.hpp"
#include "storage/checkpoint/lmdb_environment.hpp"

#include <cstdint>
#include <optional>

namespace zabd::storage {

/// nullopt: no batch was ever written. `identity` is that of the data directory to which the checkpoint must belong.
Result<std::optional<CheckpointMeta>> load_checkpoint(LmdbEnvironment& environment, std::uint64_t identity,
                                                      const CheckpointVisitor& visitor);
/// Opens the file in this directory without a lock, as its own first pages show it. ErrorKind::kCorrupt if it is missing.
Result<std::unique_ptr<LmdbEnvironment>> open_closed_checkpoint(const std::filesystem::path& directory);
/// Checks no other record. ErrorKind::kCorrupt also if it is empty, or belongs to another data directory.
Result<Zxid> zxid_of_closed_checkpoint(const std::filesystem::path& directory, std::uint64_t identity);
[[nodiscard]] CheckpointSummary summary_of(const CheckpointMeta& meta);

}  // namespace zabd::storage
