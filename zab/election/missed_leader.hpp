// Whether a quorum of voters misses the leader that this server follows.
//
// Why       a server whose machine has stopped, or whose cable is cut, closes no connection. sync_limit notices it after
//           many seconds. A learner that has not heard its leader for Options::silence may itself be the one that is cut
//           off, so it asks all voters, and leaves the leader only if a quorum misses it too.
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

class MissedLeader {
public:
    static constexpr Millis kAskEvery{100};
    static constexpr Millis kFresh{350};  // three questions, one of which may be late

    MissedLeader(ServerId self, Membership membership) : self_(self), membership_(std::move(membership)) {}

    /// What another server says about itself.
    void on(Instant now, const ElectionMessage& message);
    /// Whether to ask now. True at most every kAskEvery.
    [[nodiscard]] bool asks(Instant now);
    /// We miss this leader. Does a quorum, too?
    [[nodiscard]] bool by_quorum(Instant now, ServerId leader) const;

private:
    struct Answer {
        Instant at{};
        std::optional<ServerId> hears;  // the leader that it follows and hears, or itself if it leads
    };
    ServerId self_;
    Membership membership_;
    std::map<ServerId, Answer> answers_;  // of voters
    Instant ask_at_{};
};

}  // namespace zabd::zab
