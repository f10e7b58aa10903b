// Walks a subtree depth first, siblings sorted by name. Reads ahead: one request lists the children of several nodes.
//
// Bounds    The walk keeps the names of the siblings of each ancestor, and of one batch per depth.
// Errors    Failure: kNoNode only for the root; kNoAuth for a node whose ACL forbids listing its children, unless
//           such nodes are to be skipped.
//
// The walk is not a snapshot: nodes deleted during the walk are skipped, and nodes created behind it are missed.
#pragma once

#include "client/client.hpp"
#include "recipes/subtree/failure.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace zabd::recipes::subtree {

struct Visit {
    std::string path;
    std::size_t depth = 0;  // 0: the root of the walk
    bool last_sibling = true;
    std::size_t children = 0;
    bool readable = true;  // false: the nodes below it are skipped
};

/// What a walk does if the ACL of a node below its root forbids listing the children.
enum class Unreadable : std::uint8_t { kFail, kSkip };

class Walk {
public:
    static constexpr auto kNoLimit = std::numeric_limits<std::size_t>::max();
    static constexpr std::size_t kBatch = 64;  // nodes per request

    /// Visits nodes down to the depth `depth_max`.
    Walk(client::Client& client, std::string root, Unreadable unreadable = Unreadable::kFail,
         std::size_t depth_max = kNoLimit);

    /// The next node; nullopt after the last one.
    boost::asio::awaitable<std::optional<Visit>> next();

private:
    struct Entry {
        std::string path;
        std::size_t depth = 0;
        bool last_sibling = true;
        bool fetched = false;
        bool gone = false;
        bool readable = true;
        std::vector<std::string> names = {};  // of the children, if `fetched`
    };
    boost::asio::awaitable<void> fetch();
    void store(Entry& entry, client::MultiReadResult& result) const;
    void push_children(const Entry& entry);

    client::Client& client_;
    Unreadable unreadable_;
    std::size_t depth_max_;
    std::vector<Entry> stack_;  // nodes still to be visited; the next one is the last element
};

/// All paths of the subtree, parents before their children.
boost::asio::awaitable<std::vector<std::string>> all_paths(client::Client& client, std::string root);

}  // namespace zabd::recipes::subtree
