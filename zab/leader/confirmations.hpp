// Answers Confirm: proves that a quorum still followed this leader at some time after the request, like Raft's
// ReadIndex.
//
// Rules     A quorum must answer a ping that was sent after the request. Links are first in, first out, and a voter
//           answers only the leader that it follows. So these voters still followed us after the request (hazard Z-34).
// Order     One round of pings is under way at most. It answers all requests that came before it began, and no later
//           one.
#pragma once

#include "base/ids.hpp"
#include "zab/leader/learners.hpp"
#include "zab/replica.hpp"

#include <cstddef>
#include <cstdint>
#include <map>

namespace zabd::zab {

class Confirmations {
public:
    /// The arguments outlive this.
    Confirmations(const Replica& replica, Learners& learners) : replica_(replica), learners_(learners) {}

    void request(Outputs& out);
    /// Answers the requests of this round if a quorum has answered its pings, and begins the next round.
    void check(Outputs& out);
    /// The link has closed. Call this before any other method.
    void forget(LinkId link) { round_.erase(link); }
    /// Restarts the round to include voters that have synchronised since it began, because the quorum may need them.
    void include_newcomers(Outputs& out);
    /// We cannot lead any more, so nothing is confirmed from here on.
    void stop() { stopped_ = true; }

private:
    void begin_round(Outputs& out);

    const Replica& replica_;
    Learners& learners_;
    std::map<LinkId, std::uint64_t> round_;  // number of the ping whose answer counts
    std::size_t confirming_ = 0;             // requests that this round answers
    std::size_t to_confirm_ = 0;             // requests for the next round
    bool stopped_ = false;
};

}  // namespace zabd::zab
