// Reads of the tree that ZooKeeper's protocol lacks: all of a node at once, and a subtree in slices.
#pragma once

#include "base/bytes.hpp"
#include "wire/acl.hpp"
#include "wire/error_codes.hpp"
#include "wire/feed.hpp"
#include "wire/stat.hpp"
#include "znode/owner.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace zabd::core {

struct NodeView {
    std::string path;
    /// Whether the identities have READ permission. If not, the fields below are empty, except `acl` if they have
    /// ADMIN.
    bool readable = false;
    wire::Stat stat{};
    znode::Kind kind = znode::Kind::kPersistent;
    std::int64_t ttl_ms = 0;
    Bytes data{};         // if asked for
    wire::AclList acl{};  // if asked for; without ADMIN permission the hashes of digests are hidden

    /// Of its path, data and ACL.
    [[nodiscard]] std::size_t bytes() const {
        auto sum = path.size() + data.size();
        for (const auto& entry : acl) sum += sizeof entry + entry.id.id.size();
        return sum;
    }
};

/// The error of NodeAnswer and WalkAnswer while the tree is not in memory (Residence).
inline constexpr auto kTreeEvicted = wire::ErrorCode::kThrottledOp;
/// The same for a lookup while zab::QuorumPeer::withholds_data().
inline constexpr auto kTreeWithheld = wire::ErrorCode::kRuntimeInconsistency;

struct NodeQuery {
    std::string path;
    std::size_t data_bytes_used = SIZE_MAX;  // the caller passes no more on, and is charged for no more
};
struct NodeAnswer {
    wire::ErrorCode error = wire::ErrorCode::kOk;  // kNoNode, kNoAuth, or kBadArguments: invalid path
    NodeView node{};                               // with data and ACL
};

struct WalkQuery {
    std::string below;            // list the nodes below this one
    bool deep = false;            // true: all levels, parents first; false: its children. Siblings in order of creation
    std::string cursor{};         // empty: from the start; else WalkAnswer::next of the previous slice
    std::size_t nodes_max = 256;  // nodes to look at; at least 1
    std::size_t bytes_max = 256 << 10;  // of paths, data and ACLs in the answer; a single node may exceed it
    bool with_data = false;
};
struct WalkAnswer {
    /// kNoNode and kNoAuth: of `below`. kBadArguments: the path or the cursor is invalid, or a leader's snapshot has
    /// replaced the tree since the cursor was returned.
    wire::ErrorCode error = wire::ErrorCode::kOk;
    std::vector<NodeView> nodes{};
    std::string next{};     // empty: there is no more
    std::size_t total = 0;  // children of `below` now
    std::size_t nodes_read = 0;
};

/// A request of wire/feed.hpp. kFollow is answered with one batch: ask again from its position. The id of a snapshot has
/// to differ from those of all other lookups' snapshots. Send kClose for one that is not read to its end.
struct SubtreeQuery {
    std::string root;
    wire::SubtreeRequest request{};
    /// For kFollow: no answer comes before a change, an error, or EndLookupWait, which gives the status kPaused.
    bool waits = false;
    /// The batch ends before a transaction or a node that would take it beyond this size. A snapshot's root is exempt.
    std::size_t bytes_max = SIZE_MAX;
    /// For kFollow without values. Like a watch, the feed is free of rate limits, counts as no request, and goes on
    /// while the root is unreadable.
    bool as_watch = false;
    /// For kFollow: it also has the creations and deletions just below its depth, which change lists of children.
    bool with_lists = false;
};
struct SubtreeAnswer {
    wire::ErrorCode error = wire::ErrorCode::kOk;  // kBadArguments, kThrottledOp, or kTreeWithheld
    wire::BatchHead head{};
    std::string entries{};
    std::size_t bytes_wanted = 0;  // of what SubtreeQuery::bytes_max has kept out next
};

using TreeQuery = std::variant<NodeQuery, WalkQuery, SubtreeQuery>;
using TreeAnswer = std::variant<NodeAnswer, WalkAnswer, SubtreeAnswer>;

/// Ends a path of which an ACL hides the rest.
inline constexpr std::string_view kHiddenRest = "/…";

using NameTest = bool (*)(std::string_view name);
template <class Place>
struct NamedNodes {
    std::vector<NodeView> nodes{};
    std::vector<std::string> hidden{};  // paths of parents whose children were left out because of ACLs
    std::optional<Place> next{};        // nullopt: there are no more
    std::size_t looked_at = 0;
};

}  // namespace zabd::core
