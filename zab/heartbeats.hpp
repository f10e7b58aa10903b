// The ALIVE packets of one quorum link, in both directions.
//
// Two ways  ALIVE on the quorum link waits after all data that were sent before it. So a copy goes over the election
//           link, and the receiver takes whichever comes first. Copies may get lost; the quorum link loses nothing.
// Identity  A copy counts only if it has the token that ALIVEs on this quorum link have. A peer that sends no token
//           gets no copies.
// Order     next() returns no ALIVE twice, and none after a later one. It skips none that has a report of touched
//           sessions, because the echo of a later one confirms that report.
// Bounds    kEarlyMax copies wait for such a report. Further ones are dropped, as if they were lost.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/alive.hpp"
#include "zab/events.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace zabd::zab {

class Heartbeats {
public:
    static constexpr std::size_t kEarlyMax = 256;

    /// The link has just opened.
    Heartbeats(Instant now, LinkId link);

    /// `copy_to`: the peer, unless a copy is of no use yet.
    void send(wire::Alive alive, std::optional<ServerId> copy_to, std::vector<Output>& out);

    void receive(wire::Alive alive);
    void receive_copy(wire::Alive alive);
    /// Call it after each of the two above, until it returns nullopt.
    [[nodiscard]] std::optional<wire::Alive> next();

    /// The peer reads all fields of wire::Alive, and takes copies.
    [[nodiscard]] bool peer_is_current() const { return peer_token_.has_value(); }

private:
    LinkId link_;
    std::int64_t token_;
    std::optional<std::int64_t> peer_token_;
    std::int64_t number_sent_ = 0;
    std::int64_t report_sent_ = 0;  // the number of the last one with a report
    std::int64_t number_taken_ = 0;
    std::optional<wire::Alive> direct_;           // from the quorum link
    std::map<std::int64_t, wire::Alive> copies_;  // by number
};

}  // namespace zabd::zab
