// Combines the progress of the log and of the checkpoint into one report for the core.
//
// Rules     Backpressure slows writes down as images pile up for the checkpoint. If they reach their limit all the
//           same, the core gets no report that records are durable, so commits wait and a learner applies nothing. If
//           the checkpoint cannot continue because its disk is full, waiting would not help: the report then shows no
//           free space for writes, and the core refuses them.
// Effects   none.
#pragma once

#include "core/core.hpp"
#include "storage/progress.hpp"

#include <optional>

namespace zabd::server {

class StorageProgress {
public:
    /// Inputs for the core. Pass `space` first: `durable` may cause writes that already need it.
    struct Report {
        core::LogSpaceLeft space;
        core::LogDurable durable;
    };

    StorageProgress() = default;
    StorageProgress(Zxid zxid_logged, Zxid zxid_checkpointed) {
        log_.zxid_durable = zxid_logged;
        checkpoint_.zxid_durable = zxid_checkpointed;
    }

    /// Ignores progress that is older than the last one.
    void update(const storage::LogProgress& log);
    void update(const storage::CheckpointProgress& checkpoint) { checkpoint_ = checkpoint; }
    /// Too many images wait for the checkpoint. Its next progress says whether they still do.
    void set_checkpoint_behind() { checkpoint_.behind = true; }
    /// For the end of the server: no more writes follow, so commits need not wait for the checkpoint.
    void clear_checkpoint_behind() { checkpoint_.behind = false; }

    /// nullopt: commits have to wait for the checkpoint.
    [[nodiscard]] std::optional<Report> report() const;
    [[nodiscard]] bool out_of_space() const;
    [[nodiscard]] const storage::LogProgress& log() const { return log_; }
    [[nodiscard]] const storage::CheckpointProgress& checkpoint() const { return checkpoint_; }

private:
    storage::LogProgress log_;
    storage::CheckpointProgress checkpoint_;
};

}  // namespace zabd::server
