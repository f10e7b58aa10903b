// Syncs that wait for the leader's confirmation. A sync is answered when the leader has proved that it still led at
// some moment after the sync arrived, and when everything it had proposed by then has been applied here.
//
// Rules     One confirmation is pending at a time. Syncs that arrive meanwhile form the next group. So a single sync is
//           confirmed without delay, and many need only one confirmation. A group holds connections of this server and,
//           on the leader, the links of learners that have forwarded a sync.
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
    void join(LinkId link);
    /// For a standalone server, which needs no confirmation: the sync waits only until `bound` is applied. Bounds must
    /// not decrease.
    Group join_confirmed(ConnectionId connection, Zxid bound);

    /// Syncs are waiting, and no confirmation is pending.
    [[nodiscard]] bool needs_confirmation() const { return requested_.number == 0 && next_.number != 0; }
    /// The next group's confirmation is requested. Returns a connection of the group, whose session can be named in
    /// the request; kNone if the group has only links.
    ConnectionId request_confirmation();
    /// The leader has answered: the group passes once `bound` is applied. Returns the links in the group, in the order
    /// in which they joined. Requires awaits_confirmation().
    std::vector<LinkId> confirm(Zxid bound);
    [[nodiscard]] bool awaits_confirmation() const { return requested_.number != 0; }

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
        std::vector<LinkId> links;
        [[nodiscard]] std::size_t size() const { return connections.size() + links.size(); }
    };
    Waiters& next();

    Waiters next_;
    Waiters requested_;
    std::deque<Waiters> confirmed_;
    Group number_last_ = 0;  // the highest number given to a group
    Group passed_ = 0;
};

}  // namespace zabd::core
