// The heartbeats (ALIVE packets) of one quorum link, in both directions. Only zabd servers exchange them.
//
// - On the quorum link an ALIVE suffers head-of-line blocking behind earlier data. So a copy goes over the election
//   link, and the receiver takes whichever comes first. Copies may get lost; the quorum link loses nothing.
// - A copy counts only if it has the token that ALIVEs on this quorum link have. So copies begin once the peer has sent one.
//
// Order     next() returns no ALIVE twice, and none after a later one. It skips none that has a report of touched
//           sessions, because the echo of a later one confirms that report.
// Bounds    kEarlyMax copies wait for an ALIVE with such a report. Further ones are dropped, as if they were lost.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/alive.hpp"
#include "zab/events.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace zabd::zab {

/// The shortest interval between two ALIVEs. An idle core is stepped only every 100 ms, and then sends them less often.
inline constexpr Millis kHeartbeatInterval{50};

class Heartbeats {
public:
    static constexpr std::size_t kEarlyMax = 256;

    /// The link has just opened.
    Heartbeats(Instant now, LinkId link);

    /// `copy_to`: the peer, unless a copy is of no use yet.
    void send(wire::Alive alive, std::optional<ServerId> copy_to, std::vector<Output>& out);

    void receive(wire::Alive alive);
    void receive_copy(wire::Alive alive);
    /// Call it after receive() and receive_copy(), until it returns nullopt.
    [[nodiscard]] std::optional<wire::Alive> next();

    /// An ALIVE has come on the quorum link.
    [[nodiscard]] bool heard_peer() const { return peer_token_.has_value(); }

private:
    LinkId link_;
    std::int64_t token_;
    std::optional<std::int64_t> peer_token_;
    std::int64_t number_sent_ = 0;
    std::int64_t report_sent_ = 0;  // the number of the last ALIVE with a report
    std::int64_t number_taken_ = 0;
    std::optional<wire::Alive> direct_;           // from the quorum link
    std::map<std::int64_t, wire::Alive> copies_;  // by number
};

/// Proves that a link worked in both directions at a known time; leases rest on this. Receiving a packet is not enough,
/// because it may have been delayed in the network or while a process was paused.
///
/// Rules     Each ALIVE carries its sender's clock and echoes the last clock that the sender received. So an echo of
///           time t shows that the peer has heard us, on this link, at t or later. Clocks are never compared with each
///           other.
///           A leader backdates its echoes to when a quorum last confirmed it. So the lease of a learner never outlasts
///           that of a partitioned leader.
/// Effects   none. Time is an argument.
class ClockEcho {
public:
    /// A clock from a peer may be any number. Differences between the results cannot overflow.
    [[nodiscard]] static Instant bounded(std::int64_t clock_ms) {
        return Instant(Millis(std::clamp(clock_ms, -kClockMax, kClockMax)));
    }

    void on(Instant now, const wire::Alive& alive) {
        peer_clock_ = bounded(alive.clock_ms).time_since_epoch().count();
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

    /// The peer has heard us at this time or later. nullopt: not yet.
    [[nodiscard]] std::optional<Instant> confirmed_at() const { return confirmed_at_; }

private:
    static constexpr std::int64_t kClockMax = std::int64_t{1} << 60;

    std::optional<std::int64_t> peer_clock_;
    Instant received_at_{};
    std::optional<Instant> confirmed_at_;
};

}  // namespace zabd::zab
