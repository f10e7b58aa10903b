// The ACL of a node whose creator names none. ZooKeeper's ACLs are not inherited, so an open one would open the node.
//
// Format    A create asks for it with a list of the one entry of parent_acl(). ZooKeeper and zabd before 0.7.0 answer
//           InvalidACL, so there the client applies the rule itself (client/acl_inheritance.hpp). The entry is a
//           malformed digest, because ZooKeeper logs an error for each unknown scheme.
// Rules     The node gets the entries of its parent. If one of them lets a caller create nodes but not use them fully, the
//           creator also gets all permissions. The top of a tenant's subtree is open, because the tenant protects it.
#pragma once

#include "wire/acl.hpp"

#include <algorithm>

namespace zabd::wire {

[[nodiscard]] inline AclList parent_acl() { return {{kAllPermissions, {"digest", "parent"}}}; }
[[nodiscard]] inline bool asks_for_parent_acl(const AclList& acl) {
    return acl.size() == 1 && acl.front().permissions == kAllPermissions &&
           acl.front().id.id == std::string_view("parent") && acl.front().id.scheme == std::string_view("digest");
}

/// Whether a node below a parent with this ACL also gets the entry auth::cdrwa, if its creator has an identity.
[[nodiscard]] inline bool inherits_with_creator(const AclList& parent) {
    return std::ranges::any_of(parent, [](const Acl& entry) {
        return (entry.permissions & kCreate) != 0 && (entry.permissions & kAllPermissions) != kAllPermissions;
    });
}

[[nodiscard]] inline bool anybody_may(std::int32_t permission, const AclList& acl) {
    return std::ranges::any_of(acl, [&](const Acl& entry) {
        return entry.id.scheme == std::string_view("world") && (entry.permissions & permission) != 0;
    });
}

}  // namespace zabd::wire
