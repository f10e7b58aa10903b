// Reads a subtree of any size as it was at one position, depth first, while writes go on (wire/feed.hpp).
//
//     Snapshot snapshot(client, "/app");
//     while (auto node = co_await snapshot.next()) use(*node);
//     Feed feed(client, "/app", snapshot.position());
//
// Rules     A root that does not exist gives no node. A node that the client may not read comes with Visit::readable
//           false. Visit::last_sibling is not set.
//           If the server loses the snapshot, as with the connection, another one is begun. The reading goes on there if
//           the nodes so far are the same in it.
// Bounds    It reads about `window_bytes` ahead, but at least a page.
// Time      It fails if it has waited for one page for the client's operation_timeout.
// Errors    next() throws system_error. kUnimplemented: the server is ZooKeeper or zabd 0.6. kNoAuth: for the root.
//           kSnapshotLost: the nodes so far have changed, so begin again.
// Threads   Await it on one thread or strand.
#pragma once

#include "client/client.hpp"
#include "recipes/subtree/walk.hpp"
#include "wire/feed.hpp"

#include <boost/asio/awaitable.hpp>

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::recipes::subtree {

class Snapshot : public Visits {
public:
    /// It sends no request before the first next().
    Snapshot(const client::Handle& client, std::string root, wire::Scope scope = {},
             std::size_t window_bytes = WalkOptions().window_bytes);
    Snapshot(const Snapshot&) = delete;
    Snapshot& operator=(const Snapshot&) = delete;
    ~Snapshot() override;

    boost::asio::awaitable<std::optional<Visit>> next() override;
    /// Once next() has returned nullopt.
    [[nodiscard]] wire::Position position() const { return position_; }

private:
    class Pages;
    /// The nodes that were returned, or a number of the first nodes in another snapshot.
    struct Prefix {
        std::size_t nodes = 0;
        std::size_t hash = 0;

        void add(std::string_view entry);
    };

    /// Makes entries_ the next page, or an empty one at the beginning of another snapshot.
    boost::asio::awaitable<void> read_page();
    /// nullopt: the node was returned from an earlier snapshot.
    [[nodiscard]] std::optional<Visit> take_entry();

    client::Handle client_;
    std::string root_;
    wire::Scope scope_;
    std::size_t window_bytes_;
    std::shared_ptr<Pages> pages_;  // replies that arrive later find it gone
    std::string page_;
    std::string_view entries_;  // the rest of page_
    bool complete_ = false;     // page_ is the last one
    wire::Position position_;
    Prefix returned_;
    Prefix read_;  // of the present snapshot
    unsigned losses_ = 0;
};

}  // namespace zabd::recipes::subtree
