// Proof that a link has worked in both directions at some time. Hearing a peer proves little: its packets may have
// waited in the network, or for a process that was stopped.
//
// Rule      each ALIVE has its sender's clock, and the echo of the last clock that the sender got. So an echo of time t
//           shows that the peer has heard us, on this link, at t or later. Clocks are never compared with each other.
// Leader    it sets its echoes back to when a quorum last confirmed it. So a learner of a leader that is cut off is
//           confirmed no longer than that leader.
// Effects   none. Time is an argument.
#pragma once

#include "base/time.hpp"
#include "wire/alive.hpp"

#include <algorithm>
#include <optional>

namespace zabd::zab {

class ClockEcho {
public:
    void on(Instant now, const wire::Alive& alive) {
        // Numbers from a peer may be anything.
        peer_clock_ = std::clamp<std::int64_t>(alive.clock_ms, -kClockMax, kClockMax);
        received_at_ = now;
        if (alive.echoes && alive.echo_ms >= -kClockMax)
            confirmed_at_ = std::max(confirmed_at_, std::optional(std::min(Instant(Millis(alive.echo_ms)), now)));
    }

    /// `vouched_until`: the echo confirms no later time than this.
    [[nodiscard]] wire::Alive next(Instant now, Instant vouched_until) const {
        wire::Alive alive{.clock_ms = now.time_since_epoch().count(), .echoes = peer_clock_.has_value()};
        if (peer_clock_) alive.echo_ms = *peer_clock_ - std::max(received_at_ - vouched_until, Millis(0)).count();
        return alive;
    }

    /// The peer sends its clock.
    [[nodiscard]] bool exists() const { return peer_clock_.has_value(); }
    /// The peer has heard us at this time or later. nullopt: not yet.
    [[nodiscard]] std::optional<Instant> confirmed_at() const { return confirmed_at_; }

private:
    static constexpr std::int64_t kClockMax = std::int64_t{1} << 60;

    std::optional<std::int64_t> peer_clock_;
    Instant received_at_{};
    std::optional<Instant> confirmed_at_;
};

}  // namespace zabd::zab
