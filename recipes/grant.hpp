// A grant: the result of acquiring a lock, a semaphore's lease or leadership. It is valid as long as its node exists.
//
//     auto grant = co_await lock.acquire();
//     co_await fenced_set(client, grant, "/account", "17");       // fence.hpp
//     co_await grant.release();
//
// The fencing token is the czxid of the contender's node. It never changes. A later grant of the same lock has a higher
// token, so a resource that remembers the highest token can refuse writes of former holders.
//
// Rules     A process may be paused until its session has expired, and no lock service can prevent that. So a grant
//           reports what the client knows:
//             held       the session is alive, as far as the client knows
//             uncertain  the client has noticed that the connection is down; the state is held again once a server has
//                        confirmed that the node exists
//             lost       final: the session has expired, the node was deleted, or by the client's own clock the session
//                        timeout has passed since a server last heard from the client
// Use       A grant is released by release(), or in the background when the grant is destroyed or overwritten. Only its
//           own node is deleted.
//           A grant is lost when its client is closed. It can be moved, but not copied.
// Threads   Use it on its client's executor, or use a BlockingGrant (blocking.hpp). Only state(), held(), perhaps_held()
//           and revocation_requested() are thread-safe. They do not wait for the executor, which may be stuck.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::recipes {

class GrantMonitor;
class OwnNode;

/// Curator's request to release a lock: another client writes these data to the holder's node.
inline constexpr std::string_view kRevocation = "__REVOKE__";

enum class GrantState : std::uint8_t { kHeld, kUncertain, kLost };
const char* name_of(GrantState state);

/// Follows the state of a grant. It does not keep the grant, and may outlive it.
class GrantWatch {
public:
    /// Waits until the state differs from the last result, or at first from kHeld. After kLost, throws kWatchClosed.
    boost::asio::awaitable<GrantState> next();

private:
    friend class Grant;
    explicit GrantWatch(std::shared_ptr<GrantMonitor> monitor) : monitor_(std::move(monitor)) {}

    std::shared_ptr<GrantMonitor> monitor_;
    GrantState seen_ = GrantState::kHeld;
};

class Grant {
public:
    Grant() noexcept;  // a grant without a node, whose state is lost
    /// For the recipes: `node` is the contender that has just won, and `client` the client that created it.
    Grant(const client::Handle& client, OwnNode node);
    Grant(Grant&&) noexcept;
    Grant& operator=(Grant&&) noexcept;
    ~Grant();

    [[nodiscard]] Zxid token() const;
    /// The path of the contender's node.
    [[nodiscard]] const std::string& path() const;

    [[nodiscard]] GrantState state() const;
    /// False while uncertain. Use it for work that two processes must not do at the same time.
    [[nodiscard]] bool held() const { return state() == GrantState::kHeld; }
    /// True while uncertain too. Use it for work that others can undo, or that a fence protects.
    [[nodiscard]] bool perhaps_held() const { return state() != GrantState::kLost; }
    /// Waits until the state differs from `seen`, and returns it. Returns at once if it differs already.
    [[nodiscard]] boost::asio::awaitable<GrantState> changed(GrantState seen) const;
    [[nodiscard]] GrantWatch watch() const { return GrantWatch(monitor_); }

    /// Changes what others see of the holder (LockOptions::identifier), such as a leader's address. The grant and its
    /// token stay. Throws kFenced if the grant is lost.
    boost::asio::awaitable<void> set_identifier(std::string identifier);

    [[nodiscard]] bool revocation_requested() const;
    /// Waits until another client asks for the release of this grant (request_revocation()). False: the grant was lost
    /// before that.
    [[nodiscard]] boost::asio::awaitable<bool> revocation() const;

    /// Sets the state to lost and deletes the node. Returns when the node is gone or the session has expired.
    /// Cancelling ends only the wait: the node is deleted in any case. Has no effect on a released or lost grant.
    /// Throws kNoAuth if the ACL of its path forbids the deletion.
    boost::asio::awaitable<void> release();

private:
    std::shared_ptr<GrantMonitor> monitor_;  // nullptr: a grant without a node
};

}  // namespace zabd::recipes
