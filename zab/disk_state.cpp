#include "zab/disk_state.hpp"

#include "base/assert.hpp"

namespace zabd::zab {

void DiskState::mark_members() {
    ZABD_ASSERT(saves_pending_ > saves_until_members_);
    saves_until_members_ = saves_pending_;
}

void DiskState::finish_save(Instant now) {
    ZABD_ASSERT(saves_pending_ > 0);
    --saves_pending_;
    if (saving_members()) --saves_until_members_;
    ZABD_ASSERT(saves_until_members_ <= saves_pending_);
    note_progress(now);
}

void DiskState::finish_rewrite(Instant now) {
    ZABD_ASSERT(rewrites_pending_ > 0);
    --rewrites_pending_;
    note_progress(now);
}

void DiskState::note_progress(Instant now) {
    ZABD_ASSERT(now >= progress_at_);
    progress_at_ = now;
}

}  // namespace zabd::zab
