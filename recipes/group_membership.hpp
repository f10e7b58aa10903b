// A group: each member announces its presence, and others follow the list of members.
//
//     const auto membership = join_group(client, "/workers", "worker-7", "10.0.0.7:8080");
//
//     Group workers(client, "/workers");
//     for (;;) {
//         for (const auto& [id, address] : co_await workers.next()) ...
//     }
//
// Format    An ephemeral node below `path` for each member. Its name is the member's id, its data are the member's (for
//           example an address). As for Curator's GroupMember.
// Bounds    Members are read in batches of 64, so one list may mix data of different moments.
// Errors    Functions continue after a lost connection or an expired session.
// Use       Both objects may outlive the client; their functions then fail with kClosed. Only one call of a Group at a
//           time.
//
// - A member's node is a PersistentEphemeral (persistent_ephemeral.hpp): it is created again after an expired session,
//   and replaces a node that a former session of the same id has left. Only one living process may use an id.
// - Group::next() returns the current members, and then the new list after members have joined, left, or come back in
//   another session. If a present member changes its data, the next list has them, but only Follow::kData makes next()
//   return for that. next() never misses the latest state, but may skip states in between.
#pragma once

#include "client/client.hpp"
#include "recipes/persistent_ephemeral.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::recipes {

/// Joins the group. The membership lasts as long as the returned object lives; its established() waits until the member
/// is present.
[[nodiscard]] PersistentEphemeral join_group(const client::Handle& client, std::string_view group, std::string_view id,
                                             std::string data = {}, client::AclList acl = {});

/// The changes for which Group::next() returns.
enum class Follow : std::uint8_t {
    kMembers,  // members join or leave
    kData,     // members join, leave, or change their data; needs ZooKeeper 3.6 or later
};

class Group {
public:
    using Members = std::map<std::string, std::string>;  // id to data

    Group(const client::Handle& client, std::string path, Follow follow = Follow::kMembers, client::AclList acl = {})
        : client_(client), path_(std::move(path)), follow_(follow), acl_(std::move(acl)), watch_(client.make_watch()) {}

    /// The current members.
    boost::asio::awaitable<Members> members();
    /// The first call returns the members at once. Later calls wait until the members differ from the last result.
    boost::asio::awaitable<Members> next();

private:
    using Nodes = std::map<std::string, client::NodeData>;

    boost::asio::awaitable<Nodes> read_and_watch_members();
    boost::asio::awaitable<Nodes> read_members(client::Watch* watch);
    boost::asio::awaitable<std::optional<Nodes>> try_read_members(client::Watch* watch);

    client::Handle client_;
    std::string path_;
    Follow follow_;
    client::AclList acl_;
    client::Watch watch_;
    bool following_data_ = false;  // the watch is persistent, and covers all nodes below the path
    bool armed_ = false;           // the watch is set and has not fired since
    /// The last result of next(): each member's id, and the zxid at which it was created or changed.
    std::optional<std::map<std::string, Zxid>> last_returned_{};
};

}  // namespace zabd::recipes
