// Answers Confirm: proves that no later leader was established when a sync began, like Raft's ReadIndex.
//
// Rules     A quorum must have followed us at some time after the sync began (hazard Z-34). That is known of:
//           - this server;
//           - the learner that asks, because it forwards only to the leader that it follows;
//           - each learner that answers a ping which was sent after the request. Links are first in, first out.
// Order     Requests overlap. Those of one asker are answered in order, and wait for no other asker's.
#pragma once

#include "base/ids.hpp"
#include "zab/leader/learners.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <deque>
#include <map>

namespace zabd::zab {

class Confirmations {
public:
    /// The arguments outlive this.
    Confirmations(const Replica& replica, Learners& learners) : replica_(replica), learners_(learners) {}

    void request(LinkId asker, Outputs& out);
    /// Answers the requests that have their quorum by now.
    void check(Outputs& out);
    /// The link has closed.
    void forget(LinkId asker) { waiting_.erase(asker); }
    /// Pings the voters that have synchronised since a request came, because its quorum may need them.
    void include_newcomers(Outputs& out);
    /// We cannot lead any more, so nothing is confirmed from here on.
    void stop() { stopped_ = true; }

private:
    struct Request {
        Confirmed answer;
        std::map<LinkId, std::uint64_t> pings_before;

        /// The number of the first ping whose answer counts.
        [[nodiscard]] std::uint64_t first_ping(LinkId link) const;
    };

    void ping_voters(const Request& request, Outputs& out);
    [[nodiscard]] bool has_quorum(const Request& request) const;

    const Replica& replica_;
    Learners& learners_;
    std::map<LinkId, std::deque<Request>> waiting_;  // by asker
    bool stopped_ = false;
};

}  // namespace zabd::zab
