// zabd's extension that shows whether a node is a container or has a TTL, which a Stat hides.
//
// getData of kOwnerPrefix + PATH needs READ on PATH, and sets no watch. It gives that node's Stat, and as data its
// owner field (znode/owner.hpp) in decimal. ZooKeeper answers NoNode.
#pragma once

#include <string_view>

namespace zabd::wire {

inline constexpr std::string_view kOwnerPrefix = "/zookeeper/zabd_owner";

}  // namespace zabd::wire
