// Remembers when zxids were proposed, to tell how long a learner has lagged. Precision depends on how often note() is
// called.
#pragma once

#include "base/ids.hpp"

#include <chrono>
#include <cstddef>
#include <deque>

namespace zabd::admin {

class ProposalTimes {
public:
    using Clock = std::chrono::steady_clock;
    static constexpr std::size_t kTimesMax = 6000;

    /// Call with the last proposed zxid. It is lower than before only if another leader's epoch began.
    void note(Clock::time_point now, Zxid proposed);
    /// How long a proposal after `acked` has existed, as seen by note(). 0: there is none.
    [[nodiscard]] std::chrono::milliseconds lag(Clock::time_point now, Zxid acked) const;

private:
    struct Time {
        Clock::time_point seen;  // when it was seen first
        Zxid proposed;
    };
    std::deque<Time> times_;  // ascending
};

}  // namespace zabd::admin
