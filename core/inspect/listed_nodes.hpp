// Nodes that are found without a walk from the root, and whether a walk with the same identities would have listed them.
// A node is listed if all nodes above it are readable. inspect.hpp has the contracts.
#pragma once

#include "core/inspect/inspect.hpp"
#include "core/inspect/tree_walk.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace zabd::core {

[[nodiscard]] std::string shown_path(const WalkContext& context, std::string_view path);
[[nodiscard]] NamedNodes<znode::Ephemerals::Key> ephemerals_named(const WalkContext& context, NameTest test,
                                                                  znode::Ephemerals::Key from, std::size_t max);
[[nodiscard]] NamedNodes<znode::Slot> parents_of_named(const WalkContext& context, NameTest test, znode::Slot from,
                                                       std::size_t max);

}  // namespace zabd::core
