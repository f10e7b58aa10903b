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
//           example an address). As for Curator's GroupMember. A Group writes nothing, and `path` need not exist.
// Bounds    The list is that of a TreeCache (tree_cache.hpp), so a change costs no request. next() copies the list;
//           next_changes() costs the same in a group of any size.
// Rules     The first list has every write that was answered before the call. Each later one has at least those of this
//           client. With ZooKeeper or zabd 0.6, one list may mix data of different moments.
// Errors    Functions continue after a lost connection or an expired session.
// Use       Both objects may outlive the client; their functions then fail with kClosed. Only one call of a Group at a
//           time.
//
// - A member's node is a PersistentEphemeral (persistent_ephemeral.hpp): it is created again after an expired session,
//   and waits while another session has the same id, such as that of a crashed predecessor.
// - Group::next() returns the current members, and then the new list after members have joined, left, or come back in
//   another session. If a present member changes its data, the next list has them, but only Follow::kData makes next()
//   return for that. next() never misses the latest state, but may skip states in between.
#pragma once

#include "client/client.hpp"
#include "recipes/persistent_ephemeral.hpp"
#include "recipes/tree_cache.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::recipes {

/// Joins the group. The membership lasts as long as the returned object lives; its established() waits until the member
/// is present.
[[nodiscard]] PersistentEphemeral join_group(const client::Handle& client, std::string_view group, std::string_view id,
                                             std::string data = {}, client::AclList acl = {});

/// The changes for which Group::next() returns.
enum class Follow : std::uint8_t {
    kMembers,  // members join or leave
    kData,     // members join, leave, or change their data
};

class Group {
public:
    using Members = std::map<std::string, std::string>;  // id to data

    /// The ACL is ignored, because nothing is created.
    Group(const client::Handle& client, std::string path, Follow follow = Follow::kMembers, const client::AclList& = {})
        : client_(client), path_(std::move(path)), follow_(follow) {}

    /// The current members.
    boost::asio::awaitable<Members> members();
    /// The first call returns the members at once. Later calls wait until the members differ from the last result.
    boost::asio::awaitable<Members> next();

    struct Change {
        std::string id;
        std::optional<std::string> data;  // nullopt: it has left
        bool joins = false;               // it is new, or back in another session
    };
    /// In place of next(), for a caller that keeps its own list. The first call returns all members at once. Later
    /// calls wait until a member joins, leaves or changes its data.
    boost::asio::awaitable<std::vector<Change>> next_changes();

private:
    template <class Result>
    boost::asio::awaitable<Result> across_sessions(boost::asio::awaitable<Result> (Group::*attempt)());
    boost::asio::awaitable<Members> read_members();
    boost::asio::awaitable<std::vector<Change>> await_changes();
    void note(const TreeEvent& event);
    [[nodiscard]] std::vector<Change> take_changes();

    client::Handle client_;
    std::string path_;
    Follow follow_;
    std::optional<TreeCache> cache_;                               // from the first next() on
    std::optional<std::map<std::string, client::Stat>> reported_;  // by next_changes()
    std::optional<std::set<std::string>> touched_;                 // the ids that may differ from those; nullopt: all
    std::optional<Members> members_;                               // of next()
};

}  // namespace zabd::recipes
