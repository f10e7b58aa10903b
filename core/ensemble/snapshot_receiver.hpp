// Receives a leader's snapshot. The state that it describes is built in memory, and emitted as images for a new
// checkpoint beside the checkpoint in use.
//
// Bounds    Memory holds the new state, and one unfinished element of the stream.
// Errors    failed() if the stream is malformed or does not describe a valid state: a node without its parent, or an
//           ephemeral whose session is not open. The latter is allowed in a fuzzy snapshot, because the session's
//           transaction follows.
#pragma once

#include "core/outputs.hpp"
#include "core/snapshot_state.hpp"
#include "wire/snapshot_stream.hpp"

#include <cstddef>
#include <string_view>
#include <vector>

namespace zabd::core {

/// A replaced or recovered state is emitted in parts: whenever this many nodes have gathered.
inline constexpr std::size_t kImagesPerOutput = 4096;

/// The replicated state as a whole.
struct Replacement {
    znode::State state;
    session::Table sessions;
    Zxid zxid;
};

class SnapshotReceiver {
public:
    /// `fuzzy`: the snapshot was written while transactions after `zxid` were being applied.
    SnapshotReceiver(Zxid zxid, bool fuzzy, std::size_t element_bytes_max,
                     SnapshotState::SessionPredicate has_zookeeper_password)
        : zxid_(zxid), fuzzy_(fuzzy), decoder_(element_bytes_max), state_(fuzzy, std::move(has_zookeeper_password)) {}

    /// Returns how many of `bytes` belong to the snapshot: fewer than all only once it is complete or broken.
    std::size_t feed(std::string_view bytes, Outputs& out);
    [[nodiscard]] bool complete() const { return decoder_.finished() && !failed_; }
    [[nodiscard]] bool failed() const { return decoder_.failed() || failed_; }
    /// At least one PutInstall has been emitted.
    [[nodiscard]] bool begun() const { return begun_; }
    [[nodiscard]] std::uint64_t memory_bytes() const { return state_.memory_bytes(); }
    /// Among the nodes received so far.
    [[nodiscard]] bool has_tenants() const;

    /// The state received. Requires complete(); the object is empty afterwards.
    [[nodiscard]] Replacement take();

private:
    [[nodiscard]] bool fits() const;
    void put(Outputs& out);

    Zxid zxid_;
    bool fuzzy_;
    wire::SnapshotDecoder decoder_;
    std::vector<wire::SnapshotElement> elements_;  // scratch
    bool failed_ = false;
    bool begun_ = false;

    SnapshotState state_;
    StateImages images_;
    std::uint64_t memory_bytes_put_ = 0;  // when images were last emitted
};

}  // namespace zabd::core
