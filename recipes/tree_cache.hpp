// A local copy of a node and all nodes below it that follows the server, and a stream of its changes. Lookups need no
// request.
//
//     TreeCache cache(client, "/app");
//     co_await cache.ready();
//     if (const auto* node = cache.find("/app/limits")) use(node->data);
//     for (;;) { const auto event = co_await cache.next(); ... }
//
// Format    Any tree below `path`, which need not exist.
// Rules     The copy lags behind the server by a moment, and always catches up. It is a snapshot with its feed (feed.hpp),
//           so it is always a state that the tree had, with exact Stats. A reconnect costs only the missed changes.
//           It is loaded again if an ACL in it is set, or the feed cannot go on. States in between are then skipped.
// Bounds    A tree above nodes_max or bytes_max stops the cache with std::errc::no_buffer_space. If the program does
//           not take events, events_max of them are kept. After that all are dropped, and one kLagged event takes their
//           place: look at the copy again.
// Errors    After retryable errors the cache retries with exponential backoff. Any other error stops it, and ready()
//           and next() throw that error. Nodes that this client has no permission to read are missing in the copy,
//           with all below them. With ZooKeeper or zabd 0.6, add identities before the cache is made.
// Use       It works in the background on the client's executor, from its construction until close() or its
//           destruction. If it outlives the client, it stops with kClosed.
// Threads   the client's executor. Any thread may call fresh(), copy_of(), children(), failure() and throw_if_stopped().
//
// - While the connection is down, the tree is loaded again, or the copy has been behind for two seconds, fresh() is false,
//   and there is a kStale event. Lookups use the old copy. The missed changes follow in the stream, and then kFresh.
// - ZooKeeper (3.6 or later) and zabd 0.6 have no feeds. There a recursive watch tells which nodes to read again, so the
//   copy may mix moments and skip states, and each reconnect reads the whole tree. A new ACL causes no event there. It
//   is noticed within three session timeouts, or 10 ms for each node if that is longer.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/system/error_code.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::recipes {

struct TreeCacheOptions {
    std::size_t nodes_max = 1'000'000;
    std::size_t bytes_max = 256u << 20;  // total size of paths and data
    std::size_t events_max = 16'384;
    bool children_only = false;  // leaves out the nodes below the children, and their effect on the children's Stats
    bool strict = false;         // every error stops the cache, also a timeout or a node that it may not read
};

struct TreeEvent {
    enum class Type : std::uint8_t { kAdded, kChanged, kRemoved, kFresh, kStale, kLagged };
    Type type{};
    std::string path{};  // only for kAdded, kChanged and kRemoved; get the data with find()

    friend bool operator==(const TreeEvent&, const TreeEvent&) = default;
};

class TreeCache {
public:
    TreeCache(const client::Handle& client, std::string path, const TreeCacheOptions& options = {});
    TreeCache(TreeCache&&) noexcept;
    TreeCache& operator=(TreeCache&&) noexcept;
    ~TreeCache();

    /// Waits until fresh() is true. Throws kClosed after close().
    boost::asio::awaitable<void> ready();
    /// Waits for the next event. Only one call at a time. Throws kClosed after close().
    boost::asio::awaitable<TreeEvent> next();
    /// Drops the events that next() has not returned yet.
    void clear_events() { static_cast<void>(take_events()); }
    /// Returns those events, without waiting.
    [[nodiscard]] std::deque<TreeEvent> take_events();
    /// Waits until the copy is fresh, and not older than any reply that the client has had. After the client's sync(),
    /// it has every earlier write.
    boost::asio::awaitable<void> settled();

    /// Whether the copy is up to date, but for changes that are on their way.
    [[nodiscard]] bool fresh() const;
    /// nullptr: no such node. The pointer is valid until the next co_await.
    [[nodiscard]] const client::NodeData* find(std::string_view path) const;
    [[nodiscard]] std::optional<client::NodeData> copy_of(std::string_view path) const;
    /// The names of the children, sorted.
    [[nodiscard]] std::vector<std::string> children(std::string_view path) const;
    [[nodiscard]] std::size_t size() const;

    /// The error that has stopped the cache; no error while it works.
    [[nodiscard]] boost::system::error_code failure() const;
    /// Throws failure() with its text, or kClosed if the client is closed.
    void throw_if_stopped() const;
    void close();

private:
    class Loader;
    std::shared_ptr<Loader> loader_;
};

}  // namespace zabd::recipes
