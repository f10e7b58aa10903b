#include "backup/crossings.hpp"

#include "base/assert.hpp"

#include <algorithm>

namespace zabd::backup {

void Crossings::add_silence(std::int64_t time_ms) {
    ZABD_ASSERT(last_.has_value());
    if (time_ms >= last_->time_ms && time_ms < kFar) add({last_->zxid, time_ms + 1}, true);
}

void Crossings::add(Mark mark, bool follows_last) {
    mark.time_ms = std::max<std::int64_t>(mark.time_ms, 0);
    if (passed() && mark.time_ms <= time_ms_) {
        const auto step_ms = last_->time_ms - mark.time_ms;
        if (step_ms < kSkewMs) return;
        step_back_ms_ = std::min(step_back_ms_, step_ms);
    } else if (!passed() && mark.time_ms > time_ms_) {
        crossings_.push_back(last_ && follows_last ? Crossing{last_->zxid, mark.time_ms - last_->time_ms} : Crossing{});
    }
    last_ = mark;
}

std::vector<std::optional<Zxid>> Crossings::candidates() const {
    ZABD_ASSERT(last_.has_value());
    auto all = crossings_;
    if (!passed()) all.push_back({last_->zxid, time_ms_ - last_->time_ms});
    const auto may_be_jump = [this](const Crossing& crossing) { return crossing.width_ms >= step_back_ms_; };
    if (!std::ranges::all_of(all, may_be_jump)) std::erase_if(all, may_be_jump);
    std::vector<std::optional<Zxid>> zxids;
    for (const auto& crossing : all)
        if (zxids.empty() || zxids.back() != crossing.zxid) zxids.push_back(crossing.zxid);
    return zxids;
}

}  // namespace zabd::backup
