// Whether a server that misses its leader, or a leader that misses its quorum, can gain anything by leaving its role.
//
// Why       a server whose machine has stopped, or whose cable is cut, closes no connection. sync_limit notices it after
//           many seconds. A learner that has not heard its leader for Options::silence may itself be the one that is cut
//           off, so it asks all voters, and leaves the leader at once only if a quorum misses it too. If it does not
//           even reach a quorum, no election could succeed. So it stays, and a stall costs no epoch.
// Counting  a voter misses the leader if it says so, or if it follows another leader or none. An answer counts for
//           kFresh. ZooKeeper's servers and older versions do not answer: with too many of them, sync_limit decides.
// Effects   none. Time is an argument.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/events.hpp"
#include "zab/membership.hpp"

#include <map>
#include <optional>
#include <utility>

namespace zabd::zab {

class PreVote {
public:
    static constexpr Millis kPollInterval{100};
    static constexpr Millis kFresh{350};  // three questions, one of which may be late

    PreVote(ServerId self, Membership membership) : self_(self), membership_(std::move(membership)) {}

    /// What another server says about itself.
    void on(Instant now, const ElectionMessage& message);
    /// Whether to ask now. True at most every kPollInterval.
    [[nodiscard]] bool asks(Instant now);
    /// We miss this leader. Does a quorum, too? Only voters that have left it count if we are the leader, or after
    /// an outage of the whole network: then the others may hear it again in a moment.
    [[nodiscard]] bool by_quorum(Instant now, ServerId leader) const;
    /// For how long a quorum has been answering. Call it at every tick until contact_restored().
    [[nodiscard]] Millis quorum_reachable_for(Instant now);
    [[nodiscard]] Millis missed_for(Instant now) const { return reach_ ? now - reach_->asked_since : Millis(0); }
    void contact_restored() { reach_.reset(); }

private:
    struct Answer {
        Instant at{};
        std::optional<ServerId> follows;  // itself if it leads
        bool misses = false;
    };
    ServerId self_;
    Membership membership_;
    std::map<ServerId, Answer> answers_;  // of voters
    Instant ask_at_{};
    struct Reach {
        Instant asked_since;
        Instant answered_since;  // by a quorum, without a break
    };
    std::optional<Reach> reach_;
    std::optional<Instant> unreachable_at_;  // when a quorum last left our questions unanswered
};

}  // namespace zabd::zab
