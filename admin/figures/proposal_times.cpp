#include "admin/figures/proposal_times.hpp"

#include <algorithm>

namespace zabd::admin {

void ProposalTimes::note(Clock::time_point now, Zxid proposed) {
    // The history of a new leader may be shorter than ours was.
    if (!times_.empty() && proposed < times_.back().proposed) times_.clear();
    if (!times_.empty() && proposed == times_.back().proposed) return;
    times_.push_back({now, proposed});
    if (times_.size() > kTimesMax) times_.pop_front();
}

std::chrono::milliseconds ProposalTimes::lag(Clock::time_point now, Zxid acked) const {
    const auto behind = std::ranges::upper_bound(times_, acked, {}, &Time::proposed);
    if (behind == times_.end()) return std::chrono::milliseconds(0);
    return std::chrono::duration_cast<std::chrono::milliseconds>(now - behind->seen);
}

}  // namespace zabd::admin
