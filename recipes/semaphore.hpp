// A semaphore: at most N leases at a time, granted to waiting clients in the order of their requests.
//
//     Semaphore uploads(client, "/uploads", 4);
//     auto lease = co_await uploads.acquire();
//
// Format    <path>/locks is a lock that a client holds while it acquires a lease. The leases are
//           <path>/leases/_c_<uuid>-of<N>-lease-<number>. As for Curator's InterProcessSemaphoreV2. With Flavor::kKazoo the lock is
//           <path>-__lock__, the leases are <path>/<32 hex>, and the data of <path> are N: kazoo's Semaphore. No
//           layout suits both, so Flavor::kBoth means Curator's.
// Order     A lease is valid once fewer than N earlier leases exist. So the lock only keeps waiting clients in line,
//           and a client whose time is up takes a free lease without it. kazoo's leases have no numbers and need the
//           lock: while one is free, a client waits up to a second for the lock, whatever its limit.
// Errors    As for lock.hpp: an acquire() that fails or is cancelled leaves neither lock nor lease behind.
//
// - A lease is a Grant. A later lease has a higher token.
// - Only the contender that holds the lock waits for the leases.
// - A client whose N differs from that of a present lease gets kLimitDiffers. Curator's own leases do not tell theirs.
#pragma once

#include "recipes/lock_queue.hpp"

#include <cstddef>

namespace zabd::recipes {

class Semaphore {
public:
    Semaphore(const client::Handle& client, const std::string& path, std::size_t leases_max,
              const LockOptions& options = {});

    boost::asio::awaitable<Grant> acquire();
    /// Waits for other clients for `limit` at most (waiting.hpp); nullopt after that. Zero means try_acquire().
    boost::asio::awaitable<std::optional<Grant>> acquire_within(client::Millis limit);
    /// Takes a lease only if one is free.
    boost::asio::awaitable<std::optional<Grant>> try_acquire();
    /// The holders of leases and the contender that waits for the next lease, in no particular order.
    boost::asio::awaitable<std::vector<Participant>> holders();

private:
    using Deadline = LockQueue::Deadline;

    boost::asio::awaitable<std::optional<Grant>> acquire_until(Deadline deadline);
    boost::asio::awaitable<bool> has_free_lease();
    boost::asio::awaitable<std::optional<OwnNode>> create_lease(Deadline deadline);
    boost::asio::awaitable<bool> wait_for_lease(const OwnNode& lease, Deadline deadline);
    boost::asio::awaitable<bool> wait_for_kazoo_lease(const OwnNode& lease, Deadline deadline);
    boost::asio::awaitable<void> check_limit();
    boost::asio::awaitable<std::vector<std::string>> list_leases();

    client::Handle client_;
    LockOptions options_;
    std::size_t leases_max_;
    std::string leases_path_;
    LockQueue lock_;
};

}  // namespace zabd::recipes
