#include "ops/subtree/tree.hpp"

#include <fmt/format.h>

#include <utility>

namespace zabd::ops::subtree {

FoundNode found_node(Visit visit) {
    const auto kind = visit.stat.ephemeral_owner != 0 ? znode::Kind::kEphemeral : znode::kind_of(visit.owner);
    return {{std::move(visit.path), std::move(visit.data), std::move(visit.acl), kind, znode::ttl_of(visit.owner)},
            visit.stat};
}

bool exists(const LookedUp& node, const std::string& effect) {
    if (node.error == client::Errc::kNoNode) return false;
    if (node.error && node.error != client::Errc::kNoAuth) throw Failure{node.error, node.path, "", effect};
    return true;
}

std::optional<std::string> Written::warning() const {
    if (acls_kept == 0) return std::nullopt;
    return fmt::format("{} existing nodes keep their ACLs, because their lines have no \"acl\"", acls_kept);
}

}  // namespace zabd::ops::subtree
