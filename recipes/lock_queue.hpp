// The queue of contenders that locks, leader latches and leader selectors have in common.
//
// Format    <path>/<contender>: ephemeral sequential nodes with names of the chosen flavor (contenders.hpp) and the
//           identifier as data. zabd removes a `path` that we have created some time after its last contender,
//           unless somebody has written it. With kazoo's flavor, and on ZooKeeper, it stays.
// Errors    Functions throw system_error with a LockErrc or an error of the client.
// Rules     A waiting contender loses its place if its session expires or its node is deleted. It then queues again, at
//           the end, and from then on retries after every retryable error. In three cases the call instead fails with
//           kContenderGone, which is retryable:
//           - It has a time limit.
//           - The client held another grant when it began. The caller would otherwise go on as if it held both.
//           - The client opens no new session (Options::renew_session).
//
// - Contenders win in the order in which the server created their nodes.
// - A zabd server tells a contender when its turn has come, so the length of the queue costs nothing. With other
//   servers, each contender lists the queue, and watches the node that it waits for.
// - If the reply to a create is lost, the client finds the node by its random id. If the call fails or is cancelled,
//   the contender's node is deleted (own_node.hpp).
// - If contenders of Curator and of kazoo use the same path, no lock on that path is safe, because they ignore each
//   other's nodes. The call then fails with kMixedContenders; it checks this on entering, and before a grant. Contenders of
//   Flavor::kBoth may share a path with either.
#pragma once

#include "client/client.hpp"
#include "recipes/contenders.hpp"
#include "recipes/grant.hpp"
#include "recipes/own_node.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

namespace zabd::recipes {

enum class LockErrc {
    kMixedContenders = 1,  // contenders of Curator and of kazoo on the same path
    kContenderGone,        // the contender's node was deleted, or its session expired
    kOwnerBusy,            // the owner already waits for this re-entrant lock
    kLimitDiffers,         // other clients use this semaphore with a different number of leases
    kFenced,               // the write was refused, because its grant was lost
    kOpenPath,             // the lock has an ACL, but that of its path lets anybody delete the holder
};

const std::error_category& lock_category() noexcept;
inline std::error_code make_error_code(LockErrc code) noexcept { return {static_cast<int>(code), lock_category()}; }

struct LockOptions {
    /// Identifies this contender for others (participants()); it is the data of the contender's node. Empty: this
    /// host's name.
    std::string identifier{};
    Flavor flavor = Flavor::kBoth;
    client::AclList acl{};  // of the nodes that it creates; empty: the client's default
    /// Creates the path and missing ancestors as containers, which the server deletes when they have no children, even
    /// if they hold data. Has no effect with Flavor::kKazoo, whose path stays.
    bool container_parents = false;
};

/// A contender, as participants() returns it.
struct Participant {
    std::string name;        // the node's name, without the queue's path
    std::string identifier;  // the node's data
};

class LockQueue {
public:
    using Deadline = std::chrono::steady_clock::time_point;

    LockQueue(const client::Handle& client, std::string path, LockOptions options);

    /// Joins the queue and waits until it is this contender's turn.
    boost::asio::awaitable<Grant> win(Purpose purpose);
    /// As win(), but does not wait: if another contender is first, leaves the queue and returns nullopt.
    boost::asio::awaitable<std::optional<Grant>> try_win(Purpose purpose);
    /// As win(), but waits for other contenders only until the deadline (waiting.hpp), and never queues again.
    boost::asio::awaitable<std::optional<Grant>> win_until(Purpose purpose, Deadline deadline);
    /// All contenders, in the queue's order.
    boost::asio::awaitable<std::vector<Participant>> participants();

    [[nodiscard]] const client::Handle& handle() const { return client_; }
    [[nodiscard]] const std::string& path() const { return path_; }

private:
    boost::asio::awaitable<std::optional<OwnNode>> enter(Purpose purpose, Deadline deadline);
    boost::asio::awaitable<bool> wait_in_queue(OwnNode& own, Deadline deadline);

    client::Handle client_;
    std::string path_;
    LockOptions options_;
};

/// Creates an ephemeral node below `parent` with a unique name in the flavor's form. Creates `parent` too if it is
/// missing. `mode` is sequential for contenders and for Curator's leases, and plain ephemeral for kazoo's leases.
boost::asio::awaitable<OwnNode> create_own(client::Handle client, std::string parent, std::string_view base,
                                           const LockOptions& options, client::CreateMode mode);
/// The same, but nullopt if the parent's sequence counter is still exhausted at the deadline (sequence_reset.hpp).
boost::asio::awaitable<std::optional<OwnNode>> create_own(client::Handle client, std::string parent,
                                                          std::string_view base, const LockOptions& options,
                                                          client::CreateMode mode, LockQueue::Deadline deadline);

/// Calls `contend` again whenever it has lost its place: see Rules above.
boost::asio::awaitable<void> contend_until_granted(client::Handle client,
                                                   std::function<boost::asio::awaitable<void>()> contend);

/// The same for a function that returns an optional grant. A recipe with several nodes passes its whole acquisition,
/// because an expired session takes all of them.
template <class Held = Grant>
boost::asio::awaitable<Held> until_granted(client::Handle client, auto acquire) {
    std::optional<Held> grant;
    const auto contend = [&]() -> boost::asio::awaitable<void> { grant = co_await acquire(); };
    co_await contend_until_granted(client, contend);
    co_return *std::move(grant);
}

/// Awaits `waiting`. If that fails because the session of `own` has expired, throws kContenderGone instead.
template <class T>  // void or bool
boost::asio::awaitable<T> while_session_lasts(const client::Handle& client, const OwnNode& own,
                                              boost::asio::awaitable<T> waiting);

/// Reads the nodes with these names below `parent`. Skips those that no longer exist.
boost::asio::awaitable<std::vector<Participant>> read_participants(client::Handle client, std::string parent,
                                                                   std::vector<std::string> names);

/// Asks the holder of a lock to release it, in the way of Curator. `path` is the path of the holder's node:
/// Grant::path(), or the lock's path and Participant::name. The holder gets the request from Grant::revocation(), and
/// may ignore it.
boost::asio::awaitable<void> request_revocation(client::Handle client, std::string path);

}  // namespace zabd::recipes

template <>
struct std::is_error_code_enum<zabd::recipes::LockErrc> : std::true_type {};
