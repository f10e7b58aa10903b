// A double barrier: members start together once enough of them have arrived, and finish together once all have left.
//
//     DoubleBarrier round(client, "/rounds/first", 3);
//     co_await round.enter();                                 // returns when three members have arrived
//     ...
//     co_await round.leave();                                 // returns when all members have left
//
// Format    Below the persistent `path`: an ephemeral `_c_<uuid>-member` for each member, and a persistent `ready`
//           while the barrier is open. Curator's DistributedDoubleBarrier and kazoo's DoubleBarrier count every child
//           except `ready`, whatever its name, so all three libraries may use one path together.
// Bounds    A member costs the same requests and reply bytes, however many there are.
// Errors    If a member's session expires, the others continue without it, and its own enter() throws kSessionExpired.
//           An enter() that fails, times out or is cancelled leaves no node. If all members of a round die inside, the
//           next member to enter deletes their `ready`.
// Use       A DoubleBarrier may outlive the client; its functions then fail with kClosed. The destructor leaves the
//           barrier without waiting.
//
// - `ready` is created in a transaction that also checks that the required number of members still exist.
// - enter() succeeds only after it has read that both `ready` and this member's own node exist. An event or a
//   reconnection alone is not enough. While the barrier is open, more members than required may enter.
// - leave() returns when all members that were there at its start have left. So a new round may start at once on the
//   same path: its members have new names. The last member deletes `ready` and its own node in one transaction.
//   (Curator's members keep their names, so give each of their rounds a path of its own.)
// - An entering member counts by the Stat of `path`, and watches only `ready`. The member that came last lists the others
//   and opens. If it fails to, another one does so after a random time.
// - The data of `ready` name the lowest member, which the others watch when they leave. That one stays until it is the
//   last, and watches the highest. If nobody else is left, it sets its node in the transaction that deletes it. Without
//   that sign, as after its death or with other libraries, each member lists the rest.
#pragma once

#include "client/client.hpp"
#include "recipes/own_node.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace zabd::recipes {

class DoubleBarrier {
public:
    /// `members`: how many members open the barrier, at least one.
    DoubleBarrier(const client::Handle& client, std::string path, std::size_t members, client::AclList acl = {});

    /// Must not be called while inside.
    boost::asio::awaitable<void> enter();
    /// False: too few members arrived within `timeout`, and this member's node is deleted again. If the barrier has
    /// opened with this member, the result is true, unless no server answers: then the others continue as if the member
    /// had died.
    boost::asio::awaitable<bool> enter_for(client::Millis timeout);
    /// Must only be called while inside. Afterwards this member is outside, even if leave() throws.
    boost::asio::awaitable<void> leave();
    /// As leave(). False: other members were still inside after `timeout`.
    boost::asio::awaitable<bool> leave_for(client::Millis timeout);

    [[nodiscard]] bool inside() const { return inside_; }

private:
    using Deadline = std::chrono::steady_clock::time_point;
    using Names = std::set<std::string, std::less<>>;

    struct Sight;

    boost::asio::awaitable<Sight> look(std::string_view member, Deadline deadline);
    boost::asio::awaitable<Names> list_members(Deadline deadline);

    boost::asio::awaitable<bool> enter_until(Deadline deadline);
    boost::asio::awaitable<void> prepare_path(Deadline deadline);
    boost::asio::awaitable<bool> wait_for_ready(client::Watch& watch, Deadline until, Deadline deadline);
    boost::asio::awaitable<void> open(Deadline deadline);
    boost::asio::awaitable<bool> withdraw(OwnNode& own);

    boost::asio::awaitable<bool> leave_until(Deadline deadline);
    boost::asio::awaitable<bool> leave_by_listing(OwnNode& own, std::optional<Zxid> began, Deadline deadline);
    boost::asio::awaitable<Names> created_up_to(Zxid zxid, Names members);
    boost::asio::awaitable<void> finish_round(OwnNode& own, const Names& members);

    client::Handle client_;
    std::string path_;
    std::string ready_path_;
    std::size_t members_;
    client::AclList acl_;
    OwnNode own_;
    Zxid ready_czxid_{};  // of the `ready` node of the current round
    std::string lowest_;  // the member that `ready` names, if this one was there when it opened
    bool inside_ = false;
};

}  // namespace zabd::recipes
