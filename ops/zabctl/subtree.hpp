// Walks a subtree depth first, siblings sorted by name. Reads ahead: one request lists the children of several nodes.
//
// Bounds    The walk keeps the names of the siblings of each ancestor, and of one batch per depth.
// Errors    Failure: kNoNode only for the root; kNotAllowed for a node whose ACL forbids listing its children, unless
//           such nodes are to be skipped.
//
// The walk is not a snapshot: nodes deleted during the walk are skipped, and nodes created behind it are missed.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace zabd::zabctl {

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

/// Collects the nodes that a command could not read, to report them at the end.
class SkippedNodes {
public:
    void add(std::string path);
    /// If there are such nodes, throws Failure (kNotAllowed) that names them.
    void report() const;

private:
    std::vector<std::string> first_;
    std::size_t count_ = 0;
};

/// All paths of the subtree, parents before their children.
boost::asio::awaitable<std::vector<std::string>> all_paths(client::Client& client, std::string root);

/// "/a" and "b" give "/a/b"; "/" and "b" give "/b".
[[nodiscard]] std::string child_path(std::string_view parent, std::string_view name);

}  // namespace zabd::zabctl
