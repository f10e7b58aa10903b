// The ACL of a parent that is created on the way to a node, if the node's own ACL does not suit it. ACLs are not
// inherited, so an open parent would let anybody replace nodes within a protected subtree.
//
// Effects   none.
#pragma once

#include "client/types.hpp"

namespace zabd::client {

/// Whether anybody may create children.
[[nodiscard]] bool is_open(const AclList& acl);

/// `above`: the ACL of the existing parent, as this client has read it. The result has the same entries, except digests
/// that the server has hidden. If its creator might then be unable to use the node, it also has creator_acl().
[[nodiscard]] AclList inherited_acl(AclList above);

/// For a client without an identity, from which the server refuses creator_acl().
[[nodiscard]] AclList without_creator(AclList acl);

}  // namespace zabd::client
