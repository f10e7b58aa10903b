// Walks through the tree in slices (inspect.hpp). Each slice begins where the one before ended, whatever has happened
// to the tree in between.
//
// Format    A cursor names the node that was looked at last, by its path and by the ids of all nodes on that path. If
//           the node is gone, its position is found by the ids: siblings are in the order of their ids, and an id is
//           never reused. A cursor grants nothing: each slice checks the ACLs of the nodes above it anew.
// Bounds    A slice costs the nodes that it looks at, and the depth at which it begins. If the cursor's node is gone,
//           the siblings before its position have to be skipped, and count as looked at.
#pragma once

#include "core/inspect/tree_query.hpp"
#include "core/options.hpp"
#include "core/pipeline.hpp"
#include "znode/acl_rules.hpp"
#include "znode/apply.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace zabd::core {

struct WalkContext {
    const znode::State& state;
    znode::Identities identities;
    bool check_acls = true;
    std::uint64_t generation = 0;  // of the state; cursors of another generation are refused
    bool evicted = false;          // see kTreeEvicted
    /// Accept a cursor of another generation if its nodes have the same ids here. Then both trees were numbered alike.
    bool takes_foreign_cursors = false;

    /// Requires a consistent state.
    [[nodiscard]] static WalkContext of(const Pipeline& pipeline, const Options& options, znode::Identities identities);
};

/// Whether the tenants allow it. Ask before anything that depends on the node.
[[nodiscard]] bool is_admitted(const WalkContext& context, std::string_view path,
                               std::int32_t permissions = wire::kRead);
/// For a node whose path or parent is admitted.
[[nodiscard]] bool has_permission(const WalkContext& context, const znode::Node& node, std::int32_t permissions);
/// The highest node that is not readable, of this one and those above it but below `top`. nullptr: all are.
[[nodiscard]] const znode::Node* highest_unreadable(const WalkContext& context, const znode::Node& node,
                                                    const znode::Node* top = nullptr);
[[nodiscard]] NodeView view_of(const WalkContext& context, const znode::Node& node, bool with_data, bool with_acl);
[[nodiscard]] NodeAnswer find_node(const WalkContext& context, std::string_view path);
[[nodiscard]] WalkAnswer walk(const WalkContext& context, const WalkQuery& query);
/// The same, but the nodes go to `add`, which returns the bytes that they take of the answer.
using AddNode = std::function<std::size_t(const znode::Node&)>;
[[nodiscard]] WalkAnswer walk(const WalkContext& context, const WalkQuery& query, const AddNode& add);

// Nodes that are found without a walk from the root, and whether a walk with the same identities would have listed
// them. A node is listed if all nodes above it are readable. inspect.hpp has the contracts.

[[nodiscard]] std::string shown_path(const WalkContext& context, std::string_view path);
[[nodiscard]] NamedNodes<znode::Ephemerals::Key> ephemerals_named(const WalkContext& context, NameTest test,
                                                                  znode::Ephemerals::Key from, std::size_t max);
[[nodiscard]] NamedNodes<znode::Slot> parents_of_named(const WalkContext& context, NameTest test, znode::Slot from,
                                                       std::size_t max);

}  // namespace zabd::core
