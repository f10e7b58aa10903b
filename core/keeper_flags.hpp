// The two nodes by which ClickHouse learns that it may use Keeper's operations (wire/keeper.hpp).
//
// Rules     They are not in the tree, so no listing, digest, backup or ZooKeeper member has them. They are shown only
//           while every member has the operations, because a client's writes go to whichever member leads later. A node
//           that a user has stored at the same path takes precedence.
#pragma once

#include "core/context.hpp"
#include "core/outputs.hpp"
#include "core/pipeline.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace zabd::core {

/// The data of such a node, or nullopt if it is not shown. If a member is the reason, that is logged.
[[nodiscard]] std::optional<std::string> keeper_node(std::string_view path, const CoreContext& core, Outputs& out);

/// The path of a stored node from which ClickHouse would learn of an operation that some member lacks.
[[nodiscard]] std::optional<std::string_view> misleading_keeper_node(const Pipeline& pipeline);

}  // namespace zabd::core
