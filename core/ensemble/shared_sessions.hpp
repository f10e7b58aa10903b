// What the members of an ensemble tell each other about sessions: which are alive, and which are open.
//
// Leader    it alone expires sessions. It hears of them from its own clients and in its learners' answers to pings. When
//           it begins to lead, every session gets its full timeout (hazard Z-64). So do the sessions of a learner that is
//           gone or has not answered for a tick: it may have answered their clients without telling us (lease.hpp). That
//           happens once for each sign of life, so a learner that comes and goes keeps no session alive.
// Learner   collects the sessions that were active between two pings, and asks the leader before a client may take up a
//           session again (hazard Z-65).
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "session/expiry.hpp"
#include "session/table.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <deque>
#include <map>
#include <optional>

namespace zabd::core {

class SharedSessions {
public:
    explicit SharedSessions(Millis tick) : tick_(tick), expiry_(tick) {}

    void begin_leading(const session::Table& open, Instant now);
    void begin_following() { leading_ = false; }
    void stop();

    /// Its client sent something, or its createSession was applied.
    void touch(SessionId session, Millis timeout, Instant now);
    void remove(SessionId session);

    // --- leader ---
    /// Finds the sessions that have been silent for too long.
    void advance(Instant now);
    /// Returns each of them once, unless it has been heard since.
    [[nodiscard]] std::optional<SessionId> next_expired();
    [[nodiscard]] bool has_expired() const { return !expired_.empty(); }
    [[nodiscard]] const session::Expiry& expiry() const { return expiry_; }
    /// The learner on this link has heard the session's client.
    void touch_through(LinkId link, SessionId session, Millis timeout, Instant now);
    /// The same for a session that is being opened, whose timeout does not run yet.
    void expect_through(LinkId link, SessionId session, Millis timeout, Instant now);
    /// It has told us all that it had heard.
    void note_report(LinkId link, Instant now) { reported_at_[link] = now; }
    /// No report may come from it any more.
    void miss(LinkId link, Instant now);

    // --- learner ---
    /// For the answer to a ping: sessions touched since the last one, ordered by id. Never null.
    [[nodiscard]] Bytes take_touches();

    /// The leader is being asked whether the session is open, on behalf of that connection.
    void ask(SessionId session, ConnectionId connection) { asked_.push_back({session, connection}); }
    /// The leader's answer. It counts once `bound` is applied here. Answers that nobody asked for are ignored.
    void answer(SessionId session, bool valid, Zxid bound);
    struct Answer {
        SessionId session{};
        ConnectionId connection{};
        bool valid = false;
        Zxid bound;
    };
    /// The next answer that counts now that `applied` is in the tree.
    [[nodiscard]] std::optional<Answer> next_answer(Zxid applied);

private:
    struct Asked {
        SessionId session{};
        ConnectionId connection{};
    };

    Millis tick_;
    bool leading_ = false;
    session::Expiry expiry_;
    std::deque<SessionId> expired_;
    struct Reported {
        LinkId link{};
        Millis timeout{0};
        /// The one before, until `link` reports again. The last report of a learner that the client has left may come
        /// after the first one of the next.
        LinkId former{};
    };
    boost::unordered_flat_map<SessionId, Reported> reported_;
    std::map<LinkId, Instant> reported_at_;  // has every link of reported_
    boost::unordered_flat_map<SessionId, Millis> touched_;
    std::deque<Asked> asked_;
    std::deque<Answer> answers_;
};

}  // namespace zabd::core
