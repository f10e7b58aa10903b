#include "zab/disk_state.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {

void DiskState::finish_save(Instant now) {
    save_progress_at_ = now;
    if (rewriting()) note_log_progress(now);  // an installation waits for the saves before it
}

void DiskState::finish_rewrite(Instant now) {
    ZABD_ASSERT(rewrites_pending_ > 0);
    --rewrites_pending_;
    note_log_progress(now);
    save_progress_at_ = now;  // the saves after an installation have waited for it
}

void DiskState::note_log_progress(Instant now) {
    ZABD_ASSERT(now >= log_progress_at_);
    log_progress_at_ = now;
}

void DiskState::on(Instant now, const CheckpointStep& step) {
    if (std::exchange(checkpoint_step_, step.number) != step.number) checkpoint_progress_at_ = now;
}

Millis DiskState::stalled(Instant now, Pending pending) const {
    auto since = now;
    if (pending.log) since = std::min(since, log_progress_at_);
    if (pending.hard_state) since = std::min(since, save_progress_at_);
    if (checkpoint_step_ != 0) since = std::min(since, checkpoint_progress_at_ + kCheckpointStepMax);
    return now - since;
}

}  // namespace zabd::zab
