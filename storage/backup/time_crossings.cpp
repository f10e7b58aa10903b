#include "storage/backup/time_crossings.hpp"

#include "base/assert.hpp"

#include <algorithm>

namespace zabd::backup {

void TimeCrossings::add_idle_until(std::int64_t time_ms) {
    ZABD_ASSERT(last_.has_value());
    if (time_ms >= last_->time_ms && time_ms < kFar) add({last_->zxid, time_ms + 1}, true);
}

void TimeCrossings::add_upper_bound(std::int64_t time_ms) {
    ZABD_ASSERT(last_.has_value());
    time_ms = std::max<std::int64_t>(time_ms, 0);
    if (behind_ && behind_->from.time_ms <= time_ms && time_ms <= time_ms_) behind_.reset();
    if (passed() && last_->time_ms - time_ms >= kWrongClockMs) add_step_back(last_->time_ms - time_ms);
}

/// A small step beside a long pause is more likely a correction.
bool TimeCrossings::StepBack::may_explain(const Crossing& crossing) const {
    return crossing.zxid && crossing.width_ms >= ms && (ms >= kWrongClockMs || crossing.width_ms <= 2 * ms);
}

void TimeCrossings::add_step_back(std::int64_t ms) {
    const StepBack step{*last_, ms};
    if (!passed() && !behind_) behind_ = step;
    if (passed() && widest_ms_ < ms && step.may_explain(crossings_.back())) crossings_.back().other = last_->zxid;
}

void TimeCrossings::add(Mark mark, bool follows_last) {
    mark.time_ms = std::max<std::int64_t>(mark.time_ms, 0);
    const auto ahead_ms = last_ ? mark.time_ms - last_->time_ms : 0;
    if (passed() && mark.time_ms <= time_ms_) {
        if (-ahead_ms < kSkewMs) return;
        step_back_ms_ = std::min(step_back_ms_, -ahead_ms);
    } else if (!passed() && mark.time_ms > time_ms_) {
        auto& crossing = crossings_.emplace_back(last_ && follows_last ? Crossing{last_->zxid, ahead_ms} : Crossing{});
        if (behind_ && behind_->may_explain(crossing)) crossing.other = behind_->from.zxid;
        behind_.reset();
        widest_ms_ = 0;
    } else if (-ahead_ms >= kSkewMs) {
        add_step_back(-ahead_ms);
    } else {
        if (behind_ && mark.time_ms >= behind_->from.time_ms) behind_.reset();
        widest_ms_ = std::max(widest_ms_, ahead_ms);
    }
    last_ = mark;
}

std::vector<std::optional<Zxid>> TimeCrossings::candidates() const {
    ZABD_ASSERT(last_.has_value());
    auto all = crossings_;
    if (!passed()) all.push_back({last_->zxid, time_ms_ - last_->time_ms});
    const auto may_be_jump = [this](const Crossing& crossing) { return crossing.width_ms >= step_back_ms_; };
    if (!std::ranges::all_of(all, may_be_jump)) std::erase_if(all, may_be_jump);
    std::vector<std::optional<Zxid>> zxids;
    for (const auto& [zxid, width_ms, other] : all) {
        zxids.push_back(zxid);
        if (other) zxids.push_back(other);
    }
    std::ranges::sort(zxids);
    zxids.erase(std::ranges::unique(zxids).begin(), zxids.end());
    return zxids;
}

}  // namespace zabd::backup
