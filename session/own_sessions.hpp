// The sessions that were last attached at this member, and when it last heard their clients.
//
// Rules     - A learner reports to its leader which of these sessions it has heard since the last report.
//           - A session misses heartbeats if it was silent for half of its timeout. A living client pings after a
//             third.
//           - A new leader gives every session a full timeout, so that clients can find a member after an outage. For
//             a session that already misses heartbeats, its member tells the leader the shorter time that was left.
//           - Forgetting a session here can only delay its expiry. So the Tracker forgets them all if it may have
//             missed an attachment at another member.
// Time      All times are those of the session clock (tracker.hpp).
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
    void renew(SessionId session, Millis timeout, Instant now) { sessions_[session].renew(timeout, now); }
    /// The same, and the session is in the next report.
    void renew_and_report(SessionId session, Millis timeout, Instant now);
    /// The session has ended, or was attached elsewhere. If it was heard, it stays in the next report.
    void remove(SessionId session) { sessions_.erase(session); }

    /// In the form of an answer to PING, ordered by id. Never null.
    [[nodiscard]] Bytes take_report();

    [[nodiscard]] bool contains(SessionId session) const { return sessions_.contains(session); }
    [[nodiscard]] bool misses_heartbeats(SessionId session, Instant now) const;
    /// Ordered by id, each with the time that it has left.
    [[nodiscard]] std::vector<wire::SessionTouch> with_missed_heartbeats(Instant now) const;

private:
    struct Session {
        Millis timeout{0};
        Instant heard{};
        Millis timeout_in_report{0};  // 0: it is not in report_

        void renew(Millis new_timeout, Instant now) {
            timeout = new_timeout;
            heard = now;
        }
    };

    boost::unordered_flat_map<SessionId, Session> sessions_;
    std::vector<wire::SessionTouch> report_;
};

}  // namespace zabd::session
