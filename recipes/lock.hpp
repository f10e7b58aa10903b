// A fair lock. It is not re-entrant: every acquire() is a separate contender.
//
//     Lock lock(client, "/jobs/nightly/lock");
//     auto grant = co_await lock.acquire();
//     ...
//     co_await grant.release();
//
// Format    <path>/_c_<uuid>-lock-N as for Curator's InterProcessMutex and go-zk's Lock, and a twin that kazoo's Lock
//           respects. contenders.hpp has the other flavors, and lock_queue.hpp the guarantees.
// Errors    After an error the lock is not held. Nodes that are left are deleted at the latest when the session ends.
//
// - acquire() ends with the grant, with an error, or when its coroutine is cancelled (Asio's cancellation slots). After
//   a cancellation the contender leaves the queue in the background.
// - To revoke the lock, another client calls request_revocation(client, path + '/' + participant.name). The holder gets
//   the request from Grant::revocation().
#pragma once

#include "recipes/lock_queue.hpp"

namespace zabd::recipes {

class Lock {
public:
    Lock(const client::Handle& client, std::string path, LockOptions options = {}, Purpose purpose = Purpose::kLock);

    boost::asio::awaitable<Grant> acquire();
    /// Waits for other contenders for `limit` at most; nullopt after that. A free lock is acquired with any limit, if a
    /// server answers (waiting.hpp). A limit of zero means try_acquire().
    boost::asio::awaitable<std::optional<Grant>> acquire_within(client::Millis limit);
    /// Acquires the lock only if it is free; nullopt if it is not.
    boost::asio::awaitable<std::optional<Grant>> try_acquire();
    /// The holders first, then the waiting contenders in their order.
    boost::asio::awaitable<std::vector<Participant>> contenders();

private:
    LockQueue queue_;
    Purpose purpose_;
};

}  // namespace zabd::recipes
