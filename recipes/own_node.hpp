// A node that this client created, and that is deleted when this object is destroyed. So if anything fails between the
// creation of a contender and the end of its use, no other contender waits for a forgotten node.
//
// The deletion is retried after each retryable error, until the node is gone or its session has expired. It never
// deletes another client's node: the name contains a random id, or a number that the server gives only once.
//
// Use       The deletion runs in the background, and may outlive this object and the client.
// Threads   Not thread-safe: use it on the client's executor.
#pragma once

#include "client/client.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace zabd::recipes {

class OwnNode {
public:
    OwnNode() = default;  // without a node
    /// `twin`: the path of a second node, which is deleted together with the first.
    OwnNode(const client::Handle& client, client::Created created, std::string twin = {});
    OwnNode(OwnNode&& other) noexcept;
    OwnNode& operator=(OwnNode&& other) noexcept;
    ~OwnNode() { discard(); }

    [[nodiscard]] const std::string& path() const { return created_.path; }
    [[nodiscard]] std::string_view name() const;  // the path's last component
    [[nodiscard]] const std::string& twin() const { return twin_; }
    [[nodiscard]] Zxid czxid() const { return created_.stat.czxid; }
    /// The session that owns the node.
    [[nodiscard]] SessionId session() const { return SessionId{created_.stat.ephemeral_owner}; }

    /// Replaces the twin in one transaction with the node `twin`, or with none if that is empty. If another client has
    /// deleted the former twin, the new one is not created.
    boost::asio::awaitable<void> replace_twin(std::string twin, std::string data, client::AclList acl);
    /// Writes the node and its twin in one transaction. Retries after a connection loss.
    boost::asio::awaitable<void> set_data(std::string data);

    /// Deletes the node in the background. A second call has no effect. `watch` is closed after the deletion, which
    /// triggers its one-shot watches of these nodes and so saves the requests to remove them.
    void discard(client::Watch watch = {}) noexcept;
    /// Deletes the node, and returns when it is gone. Cancelling ends the wait, not the deletion. Errors: kNoAuth.
    boost::asio::awaitable<void> remove(client::Watch watch = {});
    /// Call it after a transaction of the caller has deleted the node.
    void forget() { client_.reset(); }

private:
    boost::asio::awaitable<void> removal(client::Watch watch);

    client::Created created_;
    std::string twin_;
    std::string former_twin_;  // still exists in place of twin_ if replace_twin() has failed
    boost::asio::any_io_executor executor_;
    std::optional<client::Handle> client_;  // empty once the deletion has started
};

}  // namespace zabd::recipes
