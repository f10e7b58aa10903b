// The state of a TreeCache: its nodes, their events, and whether they are fresh. A TreeSource writes it.
//
// Errors    A function that changes nodes throws std::errc::no_buffer_space if they then exceed the cache's limits.
// Threads   the client's executor, except where noted.
#pragma once

#include "recipes/tree_cache.hpp"
#include "recipes/tree_mirror.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/steady_timer.hpp>
#include <pthread.h>

#include <atomic>
#include <deque>
#include <functional>
#include <optional>
#include <shared_mutex>
#include <string>

namespace zabd::recipes {

/// A std::shared_mutex prefers readers. A few busy ones would keep the client's thread waiting until its session expires.
class WriterFirstMutex {
public:
    WriterFirstMutex();
    WriterFirstMutex(const WriterFirstMutex&) = delete;
    WriterFirstMutex& operator=(const WriterFirstMutex&) = delete;
    ~WriterFirstMutex() { ::pthread_rwlock_destroy(&lock_); }

    void lock() { ::pthread_rwlock_wrlock(&lock_); }
    void unlock() { ::pthread_rwlock_unlock(&lock_); }
    void lock_shared() { ::pthread_rwlock_rdlock(&lock_); }
    void unlock_shared() { ::pthread_rwlock_unlock(&lock_); }

private:
    pthread_rwlock_t lock_{};
};

class TreeCopy {
public:
    TreeCopy(const client::Handle& client, std::string root, const TreeCacheOptions& options);

    [[nodiscard]] const client::Handle& client() const { return client_; }
    [[nodiscard]] const std::string& root() const { return root_; }
    [[nodiscard]] const TreeCacheOptions& options() const { return options_; }
    [[nodiscard]] const TreeMirror& mirror() const { return mirror_; }

    // --- for the source ---

    /// Other threads see all of the edit or nothing. The changes that it returns become events.
    void update(const std::function<TreeChanges(TreeMirror&)>& edit);
    /// The same for all nodes.
    void replace(TreeMirror mirror);
    void check_limits(const TreeMirror& mirror) const;
    /// Without a connection, the copy stays stale. Wakes those who wait.
    void set_fresh(bool fresh);
    void notify() { changed_.notify(); }
    /// Call it after each co_await. Throws if the cache has stopped, or else the error if there is one.
    void check(const boost::system::error_code& error = {}) const;
    /// Throws as soon as the cache stops.
    boost::asio::awaitable<void> pause_until(Deadline deadline);

    // --- for the cache ---

    /// Until the next event or notify().
    boost::asio::awaitable<void> wait() { return changed_.wait(); }
    [[nodiscard]] std::deque<TreeEvent>& events() { return events_; }
    /// As the events have it.
    [[nodiscard]] bool is_marked_fresh() const { return fresh_; }
    /// Makes the copy stale when the connection is lost, whatever the source waits for. Throws when the client has ended.
    boost::asio::awaitable<void> follow_connection();
    /// The first failure counts.
    void fail(const boost::system::system_error& failure);
    void close();

    // --- for any thread ---

    [[nodiscard]] std::shared_lock<WriterFirstMutex> lock_mirror() const { return std::shared_lock(mirror_mutex_); }
    [[nodiscard]] bool fresh() const { return fresh_ && connected(); }
    /// nullptr: there is none.
    [[nodiscard]] const client::Failure* failure() const { return failed_ ? &*failure_ : nullptr; }

private:
    [[nodiscard]] bool connected() const;
    void add_event(TreeEvent event);

    client::Handle client_;
    std::string root_;
    TreeCacheOptions options_;
    client::Watch states_;  // of the connection; closed with the cache
    Signal changed_;
    boost::asio::steady_timer pause_;
    TreeMirror mirror_;
    mutable WriterFirstMutex mirror_mutex_;  // for changes of mirror_, and for reads by other threads
    std::deque<TreeEvent> events_;
    std::atomic<bool> fresh_ = false;
    bool closed_ = false;
    std::optional<client::Failure> failure_;
    std::atomic<bool> failed_ = false;  // failure_ is set, and no longer changes
};

}  // namespace zabd::recipes
