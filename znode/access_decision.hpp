// Says whether a caller may do something to a node, and which rule decides: for the log of refusals, and for operators.
//
// Rules     It asks the tenants and the ACLs as a request does. A node that is missing has no ACL.
#pragma once

#include "wire/acl.hpp"
#include "znode/acl_rules.hpp"
#include "znode/state.hpp"

#include <string>
#include <string_view>

namespace zabd::znode {

struct AccessDecision {
    bool allowed = false;
    std::string rule;  // a clause without the path, such as "the tenant shop gives it no write grant"
};

/// `wanted` is kRead, kWrite (setData), kCreate, kDelete or kAdmin (setACL), for the node at the path.
[[nodiscard]] AccessDecision decide_access(const State& state, bool check_acls, Identities identities,
                                           wire::Permission wanted, std::string_view path);

/// "read", "write", "create", "delete" or "admin".
[[nodiscard]] std::string_view permission_name(wire::Permission permission);

/// The limits bind other clients, and the wanted record steers the members. So changing them needs the permission to
/// reconfigure. The ACL of /zookeeper cannot protect them, because it is open to all.
[[nodiscard]] bool needs_reconfig_permission(std::string_view path);

/// A tenant's writers may create the top of its subtree and the nodes above it, whatever the ACLs of the parents are.
[[nodiscard]] bool creates_own_top(const Tenants& tenants, const Standing& standing, std::string_view path,
                                   Permissions& caller);

}  // namespace zabd::znode
