// Builds the state with which a core starts: that of the checkpoint, and on top of it the records of the log that are
// known to be committed. Only a hot restart knows of such records. The core gets all later ones.
//
// Use       visitor(), end_checkpoint(), apply() for each record, finish(). A preload (storage/preload.hpp) may take
//           the first of these steps, and the recovery the rest.
// Errors    those of Restorer.
#pragma once

#include "base/log_record.hpp"
#include "base/result.hpp"
#include "core/core.hpp"
#include "server/convert/large_nodes.hpp"
#include "server/data/restore.hpp"
#include "storage/preload.hpp"
#include "storage/recovery.hpp"

#include <memory>

namespace zabd::server {

class StateLoader {
public:
    explicit StateLoader(std::size_t frame_bytes_max);
    ~StateLoader();

    /// Passes what it receives to this object, which must outlive it.
    [[nodiscard]] storage::CheckpointVisitor visitor();
    Result<void> end_checkpoint(const storage::CheckpointSummary& summary, const HardState& hard_state);
    /// The record after zxid().
    void apply(LogRecord record);
    /// Leaves the changes of the applied records to `checkpoint`, which has got no others yet.
    [[nodiscard]] core::Recovered finish(const storage::RecoveredState& found, storage::Checkpoint& checkpoint);

    [[nodiscard]] Zxid zxid() const { return recovered_.zxid; }
    [[nodiscard]] const LargeNodes& large_nodes() const { return large_nodes_; }

private:
    struct Replay;

    Restorer restorer_;
    LargeNodes large_nodes_;
    core::Recovered recovered_;
    std::unique_ptr<Replay> replay_;  // from the first record on. It has tree and sessions then
};

struct PreloadedState {
    storage::Preload files;
    std::unique_ptr<StateLoader> loader;  // has loaded everything that `files` describes
};

/// What a start inherits from a runtime that has just served with the same data, as in a hot restart.
struct HotStart {
    Zxid committed;                               // that runtime had applied this much
    std::unique_ptr<PreloadedState> preloaded{};  // may be nullptr
};

}  // namespace zabd::server
