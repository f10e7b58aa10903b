// One HTTP request's claim on its session's node in the queue of a lock or an election.
//
// Layout    that of recipes/lock_queue.hpp with twins. A session has one contender in a queue. It is found among the
//           session's ephemerals, so a repeated request needs nothing from the first one, and no name occurs twice.
// Clients   enter() and release_lock() need a client of the owner's session. The rest takes any client of the same
//           server, so that a wait neither keeps the session alive nor stands in the way of its renewals.
// Safety    Several requests may deal with one node: a caller repeats its request at another member, while the first
//           member has yet to notice that the caller is gone. Giving up must never delete a node that was granted. So
//           it deletes the node in one transaction with a check that an earlier contender exists.
// Fairness  A request that finds the node raises the version of its ACL, and an older request that sees this leaves the
//           node in its place. Writing the data would use up the watch of a LeaderLatch, which does not set it again.
// Errors    are thrown as boost::system::system_error, with the client's codes. The node may stay then.
#pragma once

#include "base/ids.hpp"
#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace zabd::admin {

class LockClaim {
public:
    struct Wanted {
        std::string path;
        bool election = false;
        std::string identifier;  // the data of a new node
    };
    /// Paths. The twin's is empty if there is none.
    struct Nodes {
        std::string contender;
        std::string twin;
    };
    /// Finds the session's node, or creates it with missing parents as containers. nullopt: the parent's sequence
    /// counter is exhausted.
    [[nodiscard]] static boost::asio::awaitable<std::optional<LockClaim>> enter(client::Handle owner, Wanted wanted);

    enum class Standing : std::uint8_t {
        kFirst,
        kBehind,
        kGone,   // the node was deleted
        kMixed,  // Curator and kazoo clients are in the queue, and they ignore each other
    };
    /// If the answer is kBehind, `watch` gets an event when it may have changed.
    [[nodiscard]] boost::asio::awaitable<Standing> look(client::Handle client, client::Watch& watch);
    /// After kFirst: the fencing token. nullopt: the node is gone.
    [[nodiscard]] boost::asio::awaitable<std::optional<Zxid>> token(client::Handle client) const;
    /// Deletes the node, unless the last look found it first or a newer request has claimed it. False: the queue has
    /// changed, so look again.
    [[nodiscard]] boost::asio::awaitable<bool> give_up(client::Handle client) const;

    [[nodiscard]] const std::string& node() const { return nodes_.contender; }
    /// The node that was first in the queue at the last look.
    [[nodiscard]] const std::string& holder() const { return holder_; }

private:
    LockClaim(Nodes nodes, std::int32_t aversion) : nodes_(std::move(nodes)), aversion_(aversion) {}

    Nodes nodes_;
    std::int32_t aversion_;
    std::string holder_;
    std::string blocker_;  // the node before ours at the last look; empty: there was none
};

/// Deletes the session's node, whether it holds or waits; with a token, only if that is the node's. False: there was
/// none.
[[nodiscard]] boost::asio::awaitable<bool> release_lock(client::Handle owner, std::string path,
                                                        std::optional<Zxid> token);

}  // namespace zabd::admin
