// The syncs of this server's clients. A sync is answered when the leader has proved that it still led at some moment
// after the sync arrived, and when everything that it had committed by then has been applied here.
//
// Rules     The syncs that arrive between two requests for a confirmation form a group. Requests overlap.
// Order     Groups are numbered, and pass in that order.
// Use       join() adds a sync. If needs_confirmation(), call request_confirmation() and send the request. Call
//           confirm() with the answer, and next_passed() whenever more transactions have been applied.
#pragma once

#include "base/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace zabd::core {

class Syncs {
public:
    using Group = std::uint64_t;

    Group join(ConnectionId connection);
    /// For a standalone server, which needs no confirmation: the sync waits only until `bound` is applied. Bounds must
    /// not decrease.
    Group join_confirmed(ConnectionId connection, Zxid bound);

    [[nodiscard]] bool needs_confirmation() const { return next_.number != 0; }
    /// The next group's confirmation is requested. Returns a connection of the group, whose session can be named in
    /// the request.
    ConnectionId request_confirmation();
    /// The leader has answered the oldest request: its group passes once `bound` is applied. Requires
    /// awaits_confirmation().
    void confirm(Zxid bound);
    [[nodiscard]] bool awaits_confirmation() const { return !requested_.empty(); }

    [[nodiscard]] bool one_passes(Zxid applied) const {
        return !confirmed_.empty() && confirmed_.front().bound <= applied;
    }
    /// The connections of the next group that passes, now that everything up to `applied` is applied. Requires
    /// one_passes().
    std::vector<ConnectionId> next_passed(Zxid applied);
    [[nodiscard]] bool passed(Group group) const { return group <= passed_; }
    /// Syncs in all groups that have not passed.
    [[nodiscard]] std::size_t waiting() const;

    /// The leader is lost: forgets all waiting syncs.
    void clear();

private:
    struct Waiters {
        Group number = 0;  // 0: the group is empty
        Zxid bound;        // once confirmed
        std::vector<ConnectionId> connections;
    };

    Waiters next_;
    std::deque<Waiters> requested_;
    std::deque<Waiters> confirmed_;
    Group number_last_ = 0;  // the highest number given to a group
    Group passed_ = 0;
};

}  // namespace zabd::core
