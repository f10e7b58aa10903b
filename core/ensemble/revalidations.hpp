// Revalidations that wait for the leader. Before a client may resume a session, the leader must confirm that the
// session is open and belongs to this member (hazard Z-65).
//
// Order     The leader's answers name only the session, so they are matched first in, first out. An answer counts once
//           the transactions that preceded it are applied here.
#pragma once

#include "base/ids.hpp"

#include <algorithm>
#include <deque>
#include <optional>

namespace zabd::core {

class Revalidations {
public:
    struct Answer {
        ConnectionId connection{};
        bool valid = false;
        Zxid bound;  // the answer counts once this is applied
    };

    /// `connection` is kNone if no client waits for the answer.
    void sent(SessionId session, ConnectionId connection) { sent_.push_back({session, connection}); }
    /// Ignores an answer that nobody has asked for.
    void answered(SessionId session, bool valid, Zxid bound) {
        const auto request = std::ranges::find(sent_, session, &Sent::session);
        if (request == sent_.end()) return;
        answers_.push_back({request->connection, valid, bound});
        sent_.erase(request);
    }
    [[nodiscard]] std::optional<Answer> next_answer(Zxid applied) {
        if (answers_.empty() || answers_.front().bound > applied) return std::nullopt;
        const auto answer = answers_.front();
        answers_.pop_front();
        return answer;
    }

private:
    struct Sent {
        SessionId session{};
        ConnectionId connection{};
    };

    std::deque<Sent> sent_;
    std::deque<Answer> answers_;
};

}  // namespace zabd::core
