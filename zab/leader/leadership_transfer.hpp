// Ends a leader's epoch gracefully: when it steps down, when the zxid counter is exhausted, or when a reconfiguration
// has removed it.
//
// - In each case the leader first delivers everything that it has proposed.
// - A leader transfers leadership only to a follower that has its entire history. If there is none within a tick, it
//   continues to lead.
// - A leader with a full disk starts a transfer as soon as a follower with free disk space is up to date.
// - A leader also starts a transfer if a follower with a higher priority is up to date, and has not lagged recently.
// - These automatic attempts are at least ten seconds apart.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/lag.hpp"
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
    /// The last automatic attempt is too recent for another.
    [[nodiscard]] bool cooling_down(Instant now) const { return now < attempt_at_; }
    /// After we stepped down: the follower that has our whole history and shall lead next.
    [[nodiscard]] std::optional<ServerId> successor() const { return successor_; }

    /// Requires that our disk is full. True: the caller should step down, and the reason has been logged.
    [[nodiscard]] bool wanted_for_disk_space(Instant now, Outputs& out);
    /// True: the caller should step down for a follower with a higher priority, and the reason has been logged.
    [[nodiscard]] bool wanted_for_priority(Instant now, const Lag& own_lag, Outputs& out);
    void step_down(Instant now);
    /// Why the leadership ends now; nullopt: it continues.
    [[nodiscard]] std::optional<std::string> finish() {
        ZABD_ASSERT(epoch_.established());
        return epoch_.counter_exhausted() || stepping_down() || epoch_.removed() ? finish_if_drained() : std::nullopt;
    }
    /// Aborts a transfer that has timed out.
    void tick(Instant now, Outputs& out);

private:
    [[nodiscard, gnu::cold]] std::optional<std::string> finish_if_drained();

    const Replica& replica_;
    const LeaderEpoch& epoch_;
    const Learners& learners_;
    Instant attempt_at_{};  // the earliest time for the next automatic attempt
    std::optional<Instant> step_down_by_;
    std::uint8_t priority_wanted_ = 0;  // of the successor, at least
    std::optional<ServerId> successor_;
};

}  // namespace zabd::zab
