// Recipes for threads without Asio, on a BlockingClient.
//
//     BlockingLock lock(client, "/jobs/nightly");
//     if (auto grant = lock.acquire(5s)) {
//         while (grant->held() && more_to_do()) do_some();
//     }                                                       // released here
//
// Each class works like the recipe of the same name: lock.hpp, leader_latch.hpp, queue.hpp, tree_cache.hpp.
//
// Threads   Thread-safe: any number of threads may use one object at the same time. The state of a grant and lookups in a
//           cache do not wait for the client's thread.
// Use       All objects may outlive the client. They then fail with kClosed, and grants are lost.
#pragma once

#include "client/blocking.hpp"
#include "recipes/leader_latch.hpp"
#include "recipes/lock.hpp"
#include "recipes/queue.hpp"
#include "recipes/tree_cache.hpp"

#include <concepts>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::recipes {

/// A Grant that any thread may own, use and destroy.
class BlockingGrant {
public:
    BlockingGrant(std::shared_ptr<client::ClientThread> thread, Grant grant);

    [[nodiscard]] Zxid token() const { return token_; }
    [[nodiscard]] const std::string& path() const { return path_; }
    [[nodiscard]] GrantState state() const;
    [[nodiscard]] bool held() const { return state() == GrantState::kHeld; }
    [[nodiscard]] bool perhaps_held() const { return state() != GrantState::kLost; }
    /// Waits until the state differs from `seen`, for `limit` at most, and returns the state.
    GrantState changed(GrantState seen, client::Millis limit) const;
    [[nodiscard]] bool revocation_requested() const;
    void set_identifier(std::string identifier);
    /// Releases the grant, and returns when its node is deleted.
    void release();
    /// False: the node is not deleted after `limit`. The client keeps retrying in the background.
    [[nodiscard]] bool release(client::Millis limit);

private:
    Zxid token_;
    std::string path_;
    client::OnClientThread<Grant> grant_;
};

class BlockingLock {
public:
    BlockingLock(client::BlockingClient& client, std::string path, LockOptions options = {});

    BlockingGrant acquire();
    /// nullopt if the lock was not acquired within `limit`.
    std::optional<BlockingGrant> acquire(client::Millis limit);
    /// Acquires the lock only if it is free; nullopt if it is not.
    std::optional<BlockingGrant> try_acquire();
    /// The holder first, then the waiting contenders in their order.
    std::vector<Participant> contenders();

private:
    client::OnClientThread<Lock> lock_;
};

class BlockingLeaderLatch {
public:
    BlockingLeaderLatch(client::BlockingClient& client, std::string path, LockOptions options = {});

    /// Waits for leadership.
    BlockingGrant lead();
    /// nullopt if this client did not become leader within `limit`; it then is no longer a candidate.
    std::optional<BlockingGrant> lead(client::Millis limit);
    /// All candidates, the leader first.
    std::vector<Participant> participants();

private:
    client::OnClientThread<LeaderLatch> latch_;
};

/// A claimed entry of a queue. The destructor gives it back to the queue.
class BlockingClaim {
public:
    BlockingClaim(std::shared_ptr<client::ClientThread> thread, QueueClaim claim);

    [[nodiscard]] const Messages& messages() const { return messages_; }
    /// Deletes the entry, which is processed. False: the claim had ended before.
    bool done();
    void give_back();

private:
    Messages messages_;
    client::OnClientThread<QueueClaim> claim_;
};

class BlockingQueue {
public:
    BlockingQueue(client::BlockingClient& client, const std::string& path, QueueOptions options = {});

    /// Returns the entry's name.
    std::string put(Messages messages);
    template <std::convertible_to<std::string> Message>
    std::string put(Message&& message) {
        return put(Messages(1, std::string(std::forward<Message>(message))));
    }
    /// Both return nullopt if there was no entry within `limit`. If several threads call them on one object, one thread
    /// waits for an entry at a time, and the others wait for that thread.
    std::optional<Messages> take(client::Millis limit);
    std::optional<BlockingClaim> claim(client::Millis limit);

private:
    client::OnClientThread<QueueProducer> producer_;
    std::mutex taking_;
    client::OnClientThread<QueueConsumer> consumer_;
};

class BlockingTreeCache {
public:
    BlockingTreeCache(client::BlockingClient& client, std::string path, const TreeCacheOptions& options = {});

    /// Waits until the copy is up to date.
    void ready();
    [[nodiscard]] bool fresh() const;
    /// The node's data and Stat; nullopt if there is no such node.
    [[nodiscard]] std::optional<client::NodeData> find(std::string_view path) const;
    [[nodiscard]] std::vector<std::string> children(std::string_view path) const;
    /// Waits for the next event; nullopt if there is none within `limit`. Only one thread may call it at a time.
    std::optional<TreeEvent> next(client::Millis limit);

private:
    client::OnClientThread<TreeCache> cache_;
};

}  // namespace zabd::recipes
