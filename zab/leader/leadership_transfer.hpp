// How a leader ends its epoch in good order: when it steps down, when its counter has run out, or when a change of the
// members has removed it.
//
// End       In each case it first delivers everything that it has proposed.
// Successor A leader steps down only in favour of a follower that has its whole history. If there is none within a
//           tick, it continues to lead.
// Full disk It wants to step down as soon as a follower is up to date whose disk is not full.
// Priority  It also wants to if a follower with a higher priority is up to date, and has not lagged recently.
// Pause     After one such attempt it makes no other for ten seconds.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/leader/leader_epoch.hpp"
#include "zab/leader/learners.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace zabd::zab {

class LeadershipTransfer {
public:
    /// The arguments outlive this.
    LeadershipTransfer(const Replica& replica, const LeaderEpoch& epoch, const Learners& learners)
        : replica_(replica), epoch_(epoch), learners_(learners) {}

    /// There is a follower that could lead.
    [[nodiscard]] bool possible() const;
    /// While this holds, nothing may be proposed.
    [[nodiscard]] bool stepping_down() const { return step_down_by_.has_value(); }
    /// Our last own attempt to step down was not long ago.
    [[nodiscard]] bool cooling_down(Instant now) const { return now < attempt_at_; }
    /// After we stepped down: the follower that has our whole history and shall lead next.
    [[nodiscard]] std::optional<ServerId> successor() const { return successor_; }

    /// Our disk is full. True: we shall step down, and the operator is told why.
    [[nodiscard]] bool wanted_for_disk_space(Instant now, Outputs& out);
    /// True: we shall step down for a follower with a higher priority, and the operator is told why.
    [[nodiscard]] bool wanted_for_priority(Instant now, Outputs& out);
    void step_down(Instant now);
    /// Why the leadership ends now; nullopt: it goes on.
    [[nodiscard]] std::optional<std::string> finish();
    /// Stops stepping down if that has taken too long.
    void tick(Instant now, Outputs& out);

private:
    const Replica& replica_;
    const LeaderEpoch& epoch_;
    const Learners& learners_;
    Instant attempt_at_{};  // when we may try again to step down by ourselves
    std::optional<Instant> step_down_by_;
    std::uint8_t priority_wanted_ = 0;  // of the successor, at least
    std::optional<ServerId> successor_;
};

}  // namespace zabd::zab
