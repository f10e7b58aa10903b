// Follows a node's data, for example a configuration: returns the current data, then the new data after each change.
//
//     ConfigWatch config(client, "/app/config");
//     for (;;) {
//         const auto node = co_await config.next();
//         apply(node ? node->data : kDefaults);
//     }
//
// Format    Any node at `path`; it need not exist.
// Rules     The first next() returns the node's current data. Each further call waits until the node has changed since
//           the previous result; a node that was deleted and created again counts as changed. next() returns the latest
//           state: it may skip states in between, but never misses the last change. The data were read after the
//           previous call returned, and if next() does not wait, after the call began. After a reconnection or an
//           expired session it reads the node again before it continues to wait.
// Errors    next() continues after a lost connection. It throws if a read is refused or times out, and may be called
//           again then.
// Use       A ConfigWatch may outlive the client; next() then fails with kClosed. Only one next() at a time.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

#include <optional>
#include <string>
#include <utility>

namespace zabd::recipes {

class ConfigWatch {
public:
    ConfigWatch(const client::Handle& client, std::string path)
        : client_(client), path_(std::move(path)), watch_(client.make_watch()) {}

    /// nullopt: the node does not exist.
    boost::asio::awaitable<std::optional<client::NodeData>> next();

private:
    /// mzxid and mtime; 0 without a node. Servers that have lost their data use a zxid again.
    using Identity = std::pair<Zxid, std::int64_t>;

    boost::asio::awaitable<std::optional<client::NodeData>> read();

    client::Handle client_;
    std::string path_;
    client::Watch watch_;
    bool armed_ = false;                     // the watch is set and has not fired since
    std::optional<Identity> last_returned_;  // the state that the last next() returned
};

}  // namespace zabd::recipes
