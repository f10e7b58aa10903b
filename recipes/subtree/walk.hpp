// Walks a subtree of any size depth first, parents before their children.
//
// Bounds    It reads ahead across parents, within a window of bytes, and learns the size of a reply before it asks for
//           it. Besides, it keeps a ChildList for each ancestor. Only zabd lists in pages: any other server's listing
//           must fit into one reply.
// Time      It fails only if it has waited for the client's operation_timeout, and nothing has arrived.
// Errors    Failure, when the walk comes to the node: kNoNode only for the root; kNoAuth as `unreadable` says.
// Threads   Await it on one thread or strand.
//
// The walk is not a snapshot: it visits each node that exists throughout, and may or may not visit any other.
#pragma once

#include "client/client.hpp"
#include "recipes/subtree/failure.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::recipes::subtree {

/// What a walk reads of a node. Each includes the former.
enum class Detail : std::uint8_t { kSizes, kStatAndAcl, kContents };

struct Visit {
    std::string path;
    std::size_t depth = 0;  // 0: the root of the walk
    bool last_sibling = true;
    bool readable = true;  // false: the rest is not valid, and the nodes below it are skipped
    /// With kSizes, only num_children and data_length. It is not newer than the data, nor than the children's stats.
    client::Stat stat{};
    client::AclList acl{};
    std::optional<std::string> data{};  // with kContents; nullopt: null data
    std::int64_t owner = 0;             // with kContents, as in wire/owner_query.hpp; 0 if the server does not tell

    [[nodiscard]] std::size_t memory_bytes() const;
};

/// Nodes, parents before their children.
class Visits {
public:
    virtual ~Visits() = default;
    /// nullopt after the last one.
    virtual boost::asio::awaitable<std::optional<Visit>> next() = 0;
};

/// What a walk does if the ACL of a node forbids reading it.
enum class Unreadable : std::uint8_t { kFail, kSkipBelowRoot, kSkip };

struct WalkOptions {
    Detail detail = Detail::kSizes;
    std::function<bool(const std::string& path)> detailed{};  // if set, other nodes get only kSizes
    Unreadable unreadable = Unreadable::kFail;
    bool sorted = false;  // siblings by name, up to ChildList::kSortedBytesMax; otherwise in the server's order
    std::size_t depth_max = SIZE_MAX;
    std::size_t window_bytes = 4 << 20;
};

class Walk : public Visits {
public:
    Walk(const client::Handle& client, std::string root, WalkOptions options = {});

    boost::asio::awaitable<std::optional<Visit>> next() override;

private:
    class Window;
    std::shared_ptr<Window> window_;  // replies that arrive later find it gone
};

/// All paths of the subtree, parents before their children, and siblings sorted.
boost::asio::awaitable<std::vector<std::string>> all_paths(client::Handle client, std::string root);

}  // namespace zabd::recipes::subtree
