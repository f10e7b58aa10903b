// The sessions that were last attached at this member, and when it last heard their clients.
//
// Reports   A learner tells its leader which of them it has heard since the last report.
// Age       outlasts elections and connections. A new leader gives every session a full timeout, and the owner takes
//           that back for the dormant ones.
// Dormant   A session is dormant if it was silent for half of its timeout. A living client pings after a third, so it
//           keeps the full timeout for finding a member after an outage.
// Doubt     A session that is missing here only lives longer. So the caller clears this if it may have missed that a
//           session was attached elsewhere.
// Time      is that of the session clock (shared_sessions.hpp).
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/quorum.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <vector>

namespace zabd::session {

class OwnSessions {
public:
    /// The session is ours, and its age is 0.
    void renew(SessionId session, Millis timeout, Instant now) { renewed(session, timeout, now); }
    /// The same, and it is in the next report.
    void renew_and_report(SessionId session, Millis timeout, Instant now);
    /// It has ended, or was attached elsewhere. The next report has it all the same, if it was heard.
    void remove(SessionId session) { sessions_.erase(session); }

    /// In the form of an answer to PING, ordered by id. Never null.
    [[nodiscard]] Bytes take_report();

    [[nodiscard]] bool misses_heartbeats(SessionId session, Instant now) const;
    /// Ordered by id, each with the time that it has left.
    [[nodiscard]] std::vector<wire::SessionTouch> with_missed_heartbeats(Instant now) const;

private:
    struct Session {
        Millis timeout{0};
        Instant heard{};
        Millis timeout_in_report{0};  // 0: it is not in report_
    };
    Session& renewed(SessionId session, Millis timeout, Instant now);

    boost::unordered_flat_map<SessionId, Session> sessions_;
    std::vector<wire::SessionTouch> report_;
};

}  // namespace zabd::session
