// Session tracking across the ensemble: which sessions are alive, and which are open.
//
// Leader    it alone expires sessions. It hears of them from its own clients and in its learners' reports. When
//           it begins to lead, every session gets its full timeout (hazard Z-64). So do the sessions of a learner that
//           is gone or has not reported for a tick: it may have answered their clients without telling us
//           (availability.hpp). That happens once for each sign of life, so a learner that comes and goes keeps no
//           session alive.
// Learner   asks the leader before a client may resume a session (hazard Z-65).
// Clock     sessions age by the session clock, which runs only while their clients could be heard.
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

    void begin_leading(const session::Table& open);
    void stop();

    [[nodiscard]] Instant clock() const { return clock_; }
    void advance_clock(Millis time) { clock_ += time; }
    void remove(SessionId session);

    // --- leader ---
    /// The session lives for so long from now, whether that is longer or shorter than before.
    void touch(SessionId session, Millis timeout) { expiry_.touch(session, timeout, clock_); }
    void extend(SessionId session, Millis timeout) { expiry_.extend(session, timeout, clock_); }
    /// Finds the sessions that have been silent for too long.
    void find_expired();
    /// Returns each of them once, unless it has been heard since.
    [[nodiscard]] std::optional<SessionId> next_expired();
    [[nodiscard]] bool has_expired() const { return !expired_.empty(); }
    [[nodiscard]] const session::Expiry& expiry() const { return expiry_; }
    /// The learner on this link has heard the session's client.
    void touch_through(LinkId link, SessionId session, Millis timeout);
    /// The same for a session that is being opened, whose timeout does not run yet.
    void expect_through(LinkId link, SessionId session, Millis timeout);
    /// The learner has reported all sessions that it had heard.
    void note_report(LinkId link) { reported_at_[link] = clock_; }
    /// The learner is gone or its report is overdue, so its sessions get their full timeouts.
    void miss(LinkId link);

    // --- learner ---

    /// The leader is being asked whether the session is open, on behalf of that connection.
    void ask(SessionId session, ConnectionId connection) { revalidations_.push_back({session, connection}); }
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
    struct PendingRevalidation {
        SessionId session{};
        ConnectionId connection{};
    };

    Millis tick_;
    Instant clock_{};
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
    std::deque<PendingRevalidation> revalidations_;
    std::deque<Answer> answers_;
};

}  // namespace zabd::core
