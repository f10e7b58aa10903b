// Which writes a leader takes from the local sessions of ZooKeeper members (hazard Z-68).
//
// Source    With localSessionsEnabled, a ZooKeeper server opens sessions without a transaction, and forwards their
//           writes like any other. Before the first ephemeral, its createSession makes the session global.
// Why       No packet says that a session is local, so it looks like a global session that has ended. A member may
//           forward the writes of an ended session until it has applied the end. So the leader remembers ended sessions
//           for longer than a member can lag without losing its link. A member that loses its link closes its clients.
// Bounds    One entry for each session that has ended in that time.
#pragma once

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"

#include <boost/unordered/unordered_flat_set.hpp>

#include <set>

namespace zabd::session {

class LocalSessions {
public:
    /// `lag_max`: after so long without an answer, a leader drops a learner.
    explicit LocalSessions(Millis lag_max);

    /// The end of a global session was applied.
    void note_end(SessionId session, Instant now);
    /// All links have closed.
    void clear();

    /// For a request of a session that is not open, which the ZooKeeper server `member` has forwarded: for its own
    /// client, or as the master of an observer.
    [[nodiscard]] bool may_be_local(SessionId session, ServerId member, const std::set<ServerId>& observers) const;

private:
    struct End {
        SessionId session{};
        Instant at{};
    };

    Millis kept_for_;
    Ring<End> ends_;                              // oldest first
    boost::unordered_flat_set<SessionId> ended_;  // the sessions of ends_
};

}  // namespace zabd::session
