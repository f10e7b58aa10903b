// Serializes an in-memory state as a snapshot stream (wire/snapshot_stream.hpp), for states without a checkpoint.
#pragma once

#include "core/core.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "wire/snapshot_stream.hpp"

#include <memory>
#include <string>

namespace zabd::server {

[[nodiscard]] std::string stream_of(const znode::State& state, const session::Table& sessions,
                                    wire::SnapshotEnd end = wire::SnapshotEnd::kNodes);

/// The state before the first transaction.
[[nodiscard]] std::unique_ptr<storage::SnapshotSource> initial_snapshot();

}  // namespace zabd::server
