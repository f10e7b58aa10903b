#include "storage/hard_state_writer.hpp"

#include <utility>

namespace zabd::storage {

void HardStateWriter::update(Change change, std::function<void()> saved) {
    worker_.post([this, change = std::move(change), saved = std::move(saved)] {
        if (change_lost_) return;
        auto state = file_->current();
        change(state);
        change_lost_ = !save(state);
        if (!change_lost_) saved();
    });
}

std::optional<Error> HardStateWriter::disk_full_error() const {
    const std::lock_guard lock(mutex_);
    return disk_full_error_;
}

bool HardStateWriter::save(const StoredHardState& state) {
    do {
        const auto saved = file_->save(state);
        if (!saved && saved.error().code != ErrorKind::kNoSpace) stop_after_disk_error("hard state", saved.error());
        const std::lock_guard lock(mutex_);
        disk_full_error_ = saved ? std::nullopt : std::optional(saved.error());
        if (saved) return true;
    } while (worker_.sleep(kRetrySpace));
    return false;
}

}  // namespace zabd::storage
