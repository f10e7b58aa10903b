// Orders votes.
//
// Order     The higher epoch wins, then the higher zxid, then the preference, then the higher server id. So a
//           preference decides only between equal histories, and never costs a transaction. An unlisted server
//           (peer_members.hpp) ranks last. If the quorum needs its history, discovery stops the winner.
// Rules     A voter with free disk space is preferred to one without, then the higher priority wins, and then the lower
//           remoteness (round_trips.hpp). Each voter declares its own preference for a whole round, so all rank alike.
//           After 1 s without a decision preferences are ignored, because ZooKeeper does not know them.
// Effects   none. Time is an argument.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/election/bootstrap.hpp"
#include "zab/membership.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace zabd::zab {

class Ranking {
public:
    struct Preference {
        bool has_disk_space = true;
        std::uint8_t priority = 0;
        std::uint8_t remoteness = 0;
        friend bool operator==(const Preference&, const Preference&) = default;
    };

    /// `membership` outlives this, and may change.
    explicit Ranking(const Membership& membership) : membership_(membership) {}

    /// We begin a round.
    void begin(Instant now);
    /// Records the preference that a voter reports, or our own.
    void note(ServerId voter, Preference preference) { preferences_[voter] = preference; }
    /// True: they have changed, so another vote may be the best one.
    bool set_unlisted(const std::set<ServerId>& servers) { return std::exchange(unlisted_, servers) != servers; }
    /// True: preferences have just stopped counting, so another vote may be the best one.
    [[nodiscard]] bool expire(Instant now);

    /// A vote for a server that may not lead beats none.
    [[nodiscard]] bool beats(const Vote& vote, const Vote& other) const;
    [[nodiscard]] Preference preference_of(ServerId voter) const;

private:
    const Membership& membership_;
    std::map<ServerId, Preference> preferences_;
    std::set<ServerId> unlisted_;
    std::optional<Instant> counts_until_;  // nullopt: preferences do not count any more
};

}  // namespace zabd::zab
