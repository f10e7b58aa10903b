// One HTTP request's claim on its session's node in the queue of a lock or an election.
//
// Format    The layout is that of recipes/lock_queue.hpp with twins. Each *worker* of a session has one contender per
//           queue. It is found among the session's ephemerals, so a retry needs no state from the first request, and no
//           name occurs twice. A named worker is the data of its node, whose uuid begins with a hash of that name.
// Errors    Failures are thrown as boost::system::system_error, with the client's codes. The node may stay then.
//
// - Several requests may act on one node: a caller retries at another member before the first member notices the
//   disconnect. withdraw() must never delete a node that was granted. So it deletes the node in one transaction with a
//   check that an earlier contender exists.
// - A retry increments the node's ACL version. An older request that sees this leaves the node in the queue. Writing
//   the data instead would fire the watch of a LeaderLatch, which does not set it again. A tenant's grant write
//   allows no setACL. With it, an older request that times out ends the retry's wait too, but never its grant.
#pragma once

#include "base/ids.hpp"
#include "recipes/lock_algorithm.hpp"
#include "server/feed/queries.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {

/// The identifier that a caller has given. nullopt: none.
using WorkerName = std::optional<std::string>;

/// A caller's session, while it is attached at this member. The references outlive the calls.
struct LockOwner {
    client::Handle client;
    server::Queries& queries;
    const std::vector<wire::Id>& identities;
};

class LockClaim {
public:
    /// Finds the worker's node, or creates it with the identifier and ACL of `options`. For recipes::enter_queue().
    [[nodiscard]] static boost::asio::awaitable<LockClaim> enter(LockOwner owner, std::string path,
                                                                 recipes::Purpose purpose, WorkerName worker,
                                                                 recipes::LockOptions options);
    /// Deletes the node, unless it is first or a newer request has claimed it. False: `place` is out of date.
    [[nodiscard]] boost::asio::awaitable<bool> withdraw(client::Handle client, wire::Place place) const;
    /// For a caller that may not read the queue. Deletes the node, unless an earlier request may have been granted it.
    [[nodiscard]] boost::asio::awaitable<void> leave(LockOwner owner) const;

    [[nodiscard]] const std::string& node() const { return node_.path; }
    [[nodiscard]] Zxid token() const { return node_.stat.czxid; }

private:
    explicit LockClaim(client::Created node) : node_(std::move(node)) {}

    client::Created node_;  // its stat is from when it was claimed
};

/// Deletes the session's node that has this fencing token. Returns false if there was none.
[[nodiscard]] boost::asio::awaitable<bool> release_lock(LockOwner owner, std::string path, Zxid token);

enum class WaitEnded : std::uint8_t { kYes, kNoNode, kHolds };
/// Deletes the worker's node, unless it is first: a late request must not release a later grant.
[[nodiscard]] boost::asio::awaitable<WaitEnded> end_wait(LockOwner owner, std::string path, WorkerName worker);

}  // namespace zabd::admin
