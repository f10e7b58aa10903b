// A fair lock that its owner may acquire again while holding it.
//
//     ReentrantLock lock(client, "/lock");
//     ReentrantLock::Owner me;                       // an explicit object, because coroutines have no thread id
//     auto outer = co_await lock.acquire(me);
//     auto inner = co_await lock.acquire(me);        // returns at once
//
// Format    That of lock.hpp. All holds of an owner share one node, one Grant and one token.
//
// - An owner is one flow of control. While an owner waits for a lock, it must not call acquire() on the same lock again
//   (kOwnerBusy). An Owner is known only to the ReentrantLock object on which it is used: two objects for one path are
//   two contenders.
// - The lock is released when the last hold is released. If the grant is lost, it is lost for all its holds, and the
//   next acquire() queues for a new one.
#pragma once

#include "recipes/lock.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <set>

namespace zabd::recipes {

class ReentrantLock {
public:
    /// Identifies an owner. Copies are the same owner. Owners are cheap, so a program may make thousands.
    class Owner {
    public:
        Owner();

    private:
        friend class ReentrantLock;
        std::uint64_t id_;
    };

    /// The result of one acquire(). It can be moved, but not copied. Its destructor releases it.
    class Hold {
    public:
        Hold() = default;  // holds nothing
        Hold(Hold&&) noexcept = default;
        Hold& operator=(Hold&&) noexcept = default;

        /// Must not be called after release().
        [[nodiscard]] const Grant& grant() const { return *grant_; }
        /// Releases this hold. If it was the owner's last one, returns when the node is deleted. A second call has no
        /// effect.
        boost::asio::awaitable<void> release();

    private:
        friend class ReentrantLock;
        explicit Hold(std::shared_ptr<Grant> grant) : grant_(std::move(grant)) {}
        std::shared_ptr<Grant> grant_;
    };

    ReentrantLock(const client::Handle& client, std::string path, LockOptions options = {});

    boost::asio::awaitable<Hold> acquire(Owner owner);
    /// nullopt if the lock was not acquired within `limit`. With a limit of zero it is acquired if it is free.
    boost::asio::awaitable<std::optional<Hold>> acquire_within(Owner owner, client::Millis limit);

private:
    [[nodiscard]] std::optional<Hold> reenter(Owner owner);
    [[nodiscard]] Hold keep(Owner owner, Grant grant);

    Lock lock_;
    std::map<std::uint64_t, std::weak_ptr<Grant>> held_;  // by owner; the next acquire() removes expired ones
    std::set<std::uint64_t> waiting_;
};

}  // namespace zabd::recipes
