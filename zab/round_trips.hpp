// The round trips between members, and which voters they make poor leaders.
//
// - Reports carry their sender's clock, echo the receiver's, and list the sender's round trips. So each member knows
//   those of all pairs that have an election link.
// - A round trip is the least of about ten seconds of samples, because load only ever adds delay. It is remembered
//   while the peer is down: the next leader should also suit a member that is being restarted.
// - A voter is remote if it needs clearly longer to reach a quorum than another voter. Zones of one region are too
//   close for that.
//
// Effects   none. Time is an argument. Only speed depends on these figures, never safety.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/member_report.hpp"
#include "zab/membership.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace zabd::zab {

class RoundTrips {
public:
    using ByPeer = std::map<ServerId, Millis>;

    explicit RoundTrips(ServerId self) : self_(self) {}

    void on_report(Instant now, ServerId from, const wire::ReportTiming& timing);
    /// The peer may have restarted with another clock.
    void on_link_changed(ServerId server);
    [[nodiscard]] wire::ReportTiming timing_for(Instant now, ServerId receiver) const;

    /// Ours, to the peers of which there are enough samples.
    [[nodiscard]] ByPeer measured() const;
    /// Saving a round trip to this peer is worth an effort. A mistake is cheap, so the last two samples decide.
    [[nodiscard]] bool is_distant(ServerId server) const;
    /// How long a commit would wait for the network if the voter led. nullopt: unknown.
    [[nodiscard]] std::optional<Millis> to_quorum(ServerId voter, const Membership& membership) const;
    /// The voter that is nearest to a quorum, if `voter` is remote.
    [[nodiscard]] std::optional<ServerId> nearer_than(ServerId voter, const Membership& membership) const;
    /// to_quorum() of a remote voter in steps of 10 ms, else 0.
    [[nodiscard]] std::uint8_t remoteness(ServerId voter, const Membership& membership) const;
    /// The remoteness() that ranks a voter. It is 0 in a `mixed` ensemble, because ZooKeeper would ignore it.
    [[nodiscard]] std::uint8_t remoteness_in_votes(ServerId voter, const Membership& membership, bool mixed) const {
        return mixed ? 0 : remoteness(voter, membership);
    }

private:
    struct Peer {
        ByPeer reported;
        std::optional<Millis> clock_offset;  // the clock in its last report, less ours at the arrival
        std::vector<Millis> samples;         // the newest last
        Instant sampled_at{};

        void add_sample(Instant now, Millis sample);
    };

    ServerId self_;
    std::map<ServerId, Peer> peers_;
};

}  // namespace zabd::zab
