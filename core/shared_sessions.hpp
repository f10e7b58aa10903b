// What the members of an ensemble tell each other about sessions: which are alive, which are open, and who owns them.
//
// Leader    it alone expires sessions. It hears of them from its own clients and in its learners' answers to pings. For
//           each session it knows the link through which its client speaks (the owner), and refuses requests that come
//           through another one (hazard Z-66). When it begins to lead, every session gets its full timeout (hazard
//           Z-64).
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
#include <optional>
#include <vector>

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
    /// Sessions that have been silent for too long; each is returned once.
    [[nodiscard]] std::vector<SessionId> expired(Instant now);
    [[nodiscard]] const session::Expiry& expiry() const { return expiry_; }
    /// The session's client speaks through this link from here on. kNone: it is connected to us.
    void set_owner(SessionId session, LinkId link) { owner_of_[session] = link; }
    /// A session that has no owner yet gets this one.
    [[nodiscard]] bool is_owner(SessionId session, LinkId link);
    void forget(LinkId link);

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
    boost::unordered_flat_map<SessionId, LinkId> owner_of_;
    boost::unordered_flat_map<SessionId, Millis> touched_;
    std::deque<Asked> asked_;
    std::deque<Answer> answers_;
};

}  // namespace zabd::core
