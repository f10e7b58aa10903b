// Several locks as one: acquires all of them or none.
//
//     MultiLock lock(client, {"/accounts/a", "/accounts/b"});
//     auto grant = co_await lock.acquire();
//
// Format    On each path that of lock.hpp, so other clients may also use the locks one by one.
// Order     The locks are acquired one after another, in the order of their paths. So two clients that need some of the
//           same paths never deadlock, in whatever order they list them.
// Errors    If one lock cannot be acquired, those that are already held are released.
#pragma once

#include "recipes/lock.hpp"

#include <string>
#include <vector>

namespace zabd::recipes {

class MultiGrant {
public:
    MultiGrant() = default;  // without grants; its state is lost
    explicit MultiGrant(std::vector<Grant> grants) : grants_(std::move(grants)) {}

    /// The grants of the single locks, in the order of their paths. Each has its own token.
    [[nodiscard]] const std::vector<Grant>& grants() const { return grants_; }

    /// The worst state of all grants: lost if one is lost, else uncertain if one is uncertain.
    [[nodiscard]] GrantState state() const;
    [[nodiscard]] bool held() const { return state() == GrantState::kHeld; }
    /// Waits until the state differs from `seen`, and returns it.
    [[nodiscard]] boost::asio::awaitable<GrantState> changed(GrantState seen) const;

    /// Releases all; see Grant::release().
    boost::asio::awaitable<void> release();

private:
    std::vector<Grant> grants_;
};

class MultiLock {
public:
    /// Ignores repeated paths.
    MultiLock(const client::Handle& client, std::vector<std::string> paths, const LockOptions& options = {});

    boost::asio::awaitable<MultiGrant> acquire();
    /// nullopt if not all locks were acquired within `limit`. A limit of zero means try_acquire().
    boost::asio::awaitable<std::optional<MultiGrant>> acquire_within(client::Millis limit);
    /// Acquires the locks only if all are free.
    boost::asio::awaitable<std::optional<MultiGrant>> try_acquire();

private:
    boost::asio::awaitable<std::optional<MultiGrant>> acquire_until(LockQueue::Deadline deadline);

    client::Handle client_;
    std::vector<LockQueue> locks_;
};

}  // namespace zabd::recipes
