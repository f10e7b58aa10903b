// Salvages the intact records of a checkpoint that may be corrupt.
//
// Effects   writes nothing there and takes no lock, so the disk may be read-only. If the first pages of data.mdb are
//           not those of `head`, it reads a copy in the temporary directory.
// Errors    ErrorKind::kCorrupt if not even the zxid of the state can be read; those of the visitor and of the disk.
#pragma once

#include "storage/checkpoint/checkpoint.hpp"
#include "storage/checkpoint/format.hpp"

#include <filesystem>
#include <optional>
#include <vector>

namespace zabd::storage {

struct SalvagedCheckpoint {
    std::optional<CheckpointMeta> meta;  // nullopt: no batch was ever written
    bool intact = true;                  // the visitor got every record, and none is outdated
    std::vector<NodeId> without_data{};  // visited with null data, although they may have had some
};

/// Visits each record that passes its checks. So a node's parent or ACL list may be missing.
Result<SalvagedCheckpoint> salvage_checkpoint(const std::filesystem::path& directory, const CheckpointVisitor& visitor);

}  // namespace zabd::storage
