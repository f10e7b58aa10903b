#include "storage/snapshot_installer.hpp"

#include "base/assert.hpp"

namespace zabd::storage {

void SnapshotInstaller::put(StateImages images, bool begins) {
    if (begins) {
        drop();
        draft_.emplace(generations_, valid_ + 1);
    }
    if (draft_) draft_->put(std::move(images));
}

void SnapshotInstaller::drop() {
    ZABD_ASSERT(!draft_ || !draft_->may_be_valid());
    draft_.reset();
    must_clean_ = true;
}

Result<void> SnapshotInstaller::work() {
    if (must_clean_) ZABD_TRY(generations_.remove_others(valid_));
    must_clean_ = false;
    return draft_ ? draft_->write() : Result<void>();
}

Result<OpenGeneration> SnapshotInstaller::finish(Zxid zxid, const Switch& switch_to) {
    ZABD_TRY(work());
    ZABD_ASSERT(draft_.has_value());
    auto installed = ZABD_TRY(draft_->commit(zxid, {}, switch_to));
    valid_ = installed.number;
    draft_.reset();
    return installed;
}

}  // namespace zabd::storage
