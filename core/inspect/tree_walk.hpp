// Walks through the tree in slices (inspect.hpp). Each slice begins where the one before ended, whatever has happened
// to the tree in between.
//
// Cursor    names the node that was looked at last, by its path and by the ids of all nodes on that path. If the node
//           is gone, its position is found by the ids: siblings are in the order of their ids, and an id is never
//           reused.
// Cost      of a slice: the nodes that it looks at, and the depth at which it begins. If the cursor's node is gone, the
//           siblings before its position have to be skipped, and count as looked at.
#pragma once

#include "core/inspect/inspect.hpp"
#include "znode/acl_rules.hpp"
#include "znode/apply.hpp"

#include <cstdint>

namespace zabd::core {

struct WalkContext {
    const znode::State& state;
    znode::Identities who;
    bool check_acls = true;
    std::uint64_t generation = 0;  // of the state; cursors of another generation are refused
};

[[nodiscard]] bool has_permission(const WalkContext& context, const znode::Node& node, std::int32_t permissions);
[[nodiscard]] NodeView view_of(const WalkContext& context, const znode::Node& node, bool with_data, bool with_acl);
[[nodiscard]] WalkAnswer walk(const WalkContext& context, const WalkQuery& query);

}  // namespace zabd::core
