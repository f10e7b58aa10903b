// The names that this library gives to contenders: the nodes below one path that queue for a lock or for leadership.
//
// Format    Curator's, kazoo's, or both. No name is ordered in the same way by Curator and kazoo, so a contender that
//           both must respect has two nodes: its own in Curator's form, and a twin for kazoo.
//           Curator lists twins as further participants. On ZooKeeper servers, kazoo's contenders() may list ours in
//           the wrong order. A grant is lost with either node, and a fenced write checks the one in Curator's form.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace zabd::recipes {

/// The naming convention for nodes that this library creates.
enum class Flavor : std::uint8_t {
    kCurator,  // which go-zk understands too; kazoo does not see these contenders
    kKazoo,    // Curator does not see these
    kBoth,     // Curator's, with a twin for kazoo; go-zk understands both
};

enum class Purpose : std::uint8_t { kLock, kRead, kWrite, kLatch };

/// The part of a contender's name between its unique prefix and its number.
std::string_view base_name(Flavor flavor, Purpose purpose);
/// The name of a new twin after its unique prefix. The node is not sequential.
std::string new_twin_name(Purpose purpose);

}  // namespace zabd::recipes
