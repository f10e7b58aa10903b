// The lock on an entry of a queue. While it exists, no other consumer works on the entry.
//
// Format    Two ephemeral nodes below the queue's lock path: the lock, which has the entry's name, and the holder's
//           mark `_c_<id>`. They are created and deleted together.
// Why       One node is not enough. After the holder's session has expired, another consumer may lock the same entry,
//           under the same name. A late or repeated removal by the former holder would then delete the new lock. But
//           its transaction also deletes the former holder's mark, which vanished with the session, and so it fails.
// Use       The destructor deletes both nodes in the background, and retries until they are gone. That work may outlive
//           this object and the client.
#pragma once

#include "client/client.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/system/error_code.hpp>

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::recipes {

class QueueLock {
public:
    /// Creates the lock path if needed. The operations of `also` are part of the transaction. nullopt: another consumer
    /// has the lock, or one of those operations has failed with kNoNode or kBadVersion.
    static boost::asio::awaitable<std::optional<QueueLock>> acquire(client::Handle client, std::string lock_path,
                                                                    std::string entry, client::AclList acl = {},
                                                                    client::Multi also = {});
    QueueLock(QueueLock&& other) noexcept;
    QueueLock& operator=(QueueLock&& other) noexcept;
    ~QueueLock();

    /// Adds the removal of both nodes to the transaction, which then fails with kNoNode if they do not exist.
    void add_removal(client::Multi& multi) const;
    /// Call this after such a transaction has removed the nodes; the destructor then does nothing.
    void forget() { removal_ = nullptr; }
    /// Deletes both nodes, and returns when they are gone. Cancelling ends only the wait.
    boost::asio::awaitable<void> remove();

private:
    QueueLock(const client::Handle& client, std::string lock, std::string mark);

    using Removal = std::function<boost::asio::awaitable<boost::system::error_code>()>;

    client::Handle client_;
    boost::asio::any_io_executor executor_;
    std::string lock_;
    std::string mark_;
    Removal removal_;  // makes one attempt per call; empty after remove() or forget()
};

}  // namespace zabd::recipes
