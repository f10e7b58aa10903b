#include "znode/access_decision.hpp"

#include "base/text.hpp"
#include "znode/path.hpp"
#include "znode/wanted_path.hpp"

#include <algorithm>

namespace zabd::znode {
namespace {

using Place = Standing::Place;

std::string refusal_by(const Standing& standing, wire::Permission wanted) {
    if (standing.place == Place::kRecords)
        return wanted == wire::kRead ? "only operators and its managers read a tenant's record"
                                     : "only operators change tenants";
    if (standing.place == Place::kCredentials) return "only operators get at the credentials";
    if (standing.place == Place::kQuotas && wanted != wire::kRead)
        return "only operators change quotas while there are tenants";
    return "the tenant " + printable(standing.tenant->name) + " gives it no " + std::string(level_needed(wanted)) +
           " grant";
}

}  // namespace

std::string_view permission_name(wire::Permission permission) {
    switch (permission) {
        case wire::kRead: return "read";
        case wire::kWrite: return "write";
        case wire::kCreate: return "create";
        case wire::kDelete: return "delete";
        default: return "admin";
    }
}

bool needs_reconfig_permission(std::string_view path) { return path == kLimitsPath || path == kWantedRecordPath; }

bool creates_own_top(const Tenants& tenants, const Standing& standing, std::string_view path, Permissions& caller) {
    if (standing.place == Place::kSubtree) return path.size() == standing.top_size && standing.allows(wire::kCreate);
    return standing.place == Place::kOutside && path.size() > 1 && tenants.leads_to_own(path, wire::kCreate, caller);
}

AccessDecision decide_access(const State& state, bool check_acls, Identities identities, wire::Permission wanted,
                             std::string_view path) {
    if (wanted != wire::kRead && std::ranges::count(identities, wire::Id{"token", "reader"}) != 0)
        return {false, "its token has the role reader"};
    Permissions caller(identities);
    const auto standing = state.tenants.standing_at(path, caller);
    if (!standing.allows(wanted)) return {false, refusal_by(standing, wanted)};
    if (std::ranges::count(identities, "super", &wire::Id::scheme) != 0) return {true, "it is a super user"};
    if (wanted != wire::kRead && standing.is_of_operators()) return {true, "it is an operator"};

    const auto acl_allows = [&](const Node* node, std::int32_t permission) {
        return !node || !check_acls || caller.allow(state.acls.list(node->acl), permission);
    };
    const auto permission = " the permission " + std::string(permission_name(wanted));
    const bool of_parent = (wanted == wire::kCreate || wanted == wire::kDelete) && path.contains('/');
    const auto* node = state.tree.find(of_parent ? parent_path(path) : path);
    const std::string acl = of_parent ? "the ACL of the parent" : "the ACL of the node";
    const bool is_top = wanted == wire::kCreate && creates_own_top(state.tenants, standing, path, caller);
    if (!acl_allows(node, wanted))
        return is_top
                   ? AccessDecision{true, "a tenant's writers may create the top of its subtree, and the nodes above"}
                   : AccessDecision{false, acl + " does not give it" + permission};
    if (wanted != wire::kRead && needs_reconfig_permission(path) &&
        !acl_allows(state.tree.find(kConfigPath), wire::kWrite))
        return {false, "the ACL of /zookeeper/config does not give it the permission write"};

    const auto by_acl = !check_acls ? "skipACL turns the ACLs off"
                        : node      ? acl + " gives it" + permission
                                    : "a missing node has no ACL";
    if (standing.place != Place::kSubtree) return {true, by_acl};
    if (is_operator(identities)) return {true, "operators are exempt from tenants, and " + by_acl};
    const auto level = std::string(level_of({standing.permissions, {}}));
    return {true, "the tenant " + standing.tenant->name + " gives it the " + level + " grant, and " + by_acl};
}

}  // namespace zabd::znode
