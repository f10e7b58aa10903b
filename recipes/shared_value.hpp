// A value that several processes change without losing each other's changes.
//
//     SharedValue settings(client, "/settings");
//     co_await settings.update([](const std::string& data) { return data + "verbose=yes\n"; });
//
// Format    A persistent node at `path`; its data are the value's bytes. As for Curator's SharedValue.
// Rules     Changes are optimistic: each one names the version on which it is based, and is applied only to that
//           version. So no change is lost, and of several simultaneous changes one succeeds each time. A read sees
//           every change that had returned before it.
// Bounds    After a conflict, update() and set() pause for a random time of at most 5 s. The pauses adapt, so that most
//           attempts succeed, however many clients write.
// Errors    If the reply to a change is lost, the client reads the node again. If data or version show that the change
//           was not applied, the client tries again or reports a conflict. Otherwise it cannot tell its own change from
//           an equal change by another client, and throws the error (client::may_have_been_applied()).
// Use       A SharedValue may outlive the client; its functions then fail with kClosed.
//
// - With `traced`, each change also creates an ephemeral `_c_<id>` below the node, in the same transaction, and deletes
//   it in the background. This marks the client's own changes, so a change fails with an unknown outcome only if the
//   session ends before the client has found out. While clients contend, a client's changes in quick succession set the
//   same node, and so need no transaction to delete it.
// - To watch the value, use config_watch.hpp on the same path.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::recipes {

struct VersionedValue {
    std::string data;
    std::int32_t version = 0;  // the node's version, which grows by one with each change
};

struct SharedValueOptions {
    std::string seed{};     // the value of a node that has to be created
    bool traced = false;    // see the opening comment; a change then costs up to two transactions
    client::AclList acl{};  // of the nodes that it creates; empty: the client's default
};

class SharedValue {
public:
    SharedValue(const client::Handle& client, std::string path, SharedValueOptions options = {})
        : client_(client), path_(std::move(path)), options_(std::move(options)) {}

    /// Reads the value, and never writes. nullopt: there is no node.
    boost::asio::awaitable<std::optional<VersionedValue>> find();
    /// The same, but without a node the result is the seed at version 0. A seed that is not empty is then stored, so
    /// that other clients see it too, unless an ACL forbids that.
    boost::asio::awaitable<VersionedValue> get();
    /// Sets the value only if it is still `before`. nullopt: it is not.
    boost::asio::awaitable<std::optional<VersionedValue>> try_set(const VersionedValue& before, std::string data);
    /// Sets the value, whatever it is now.
    boost::asio::awaitable<VersionedValue> set(std::string data);

    struct Change {
        VersionedValue before;
        VersionedValue after;
    };
    /// Computes a new value with `next` and writes it. If another client was faster, calls `next` again with the new
    /// value. If `next` returns nullopt, nothing is changed, and `after` equals `before`. An exception of `next` ends
    /// the update.
    using Next = std::function<std::optional<std::string>(const std::string& data)>;
    boost::asio::awaitable<Change> update(Next next);

private:
    enum class Outcome : std::uint8_t { kApplied, kNotApplied, kConflict, kUnknown };
    struct Marker;
    struct Attempt;
    class Contention;

    boost::asio::awaitable<VersionedValue> find_or_create();
    boost::asio::awaitable<std::optional<VersionedValue>> replace(const VersionedValue& before, std::string data,
                                                                  std::optional<Marker>& marker);
    boost::asio::awaitable<client::Client::error_code> write(const Attempt& attempt);
    boost::asio::awaitable<Outcome> find_outcome(const Attempt& attempt);

    client::Handle client_;
    std::string path_;
    SharedValueOptions options_;
};

}  // namespace zabd::recipes
