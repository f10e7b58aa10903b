// Keeps copies, moves and imports from publishing a tenant's nodes, whose ACLs are usually open.
//
// Rules     A node of a tenant goes only to where a tenant protects it, unless its ACL has no entry for everybody, or the
//           user has said to leave it open. An export names the tenant in each line, so this holds for any server.
// Errors    Failure.
#pragma once

#include "ops/subtree/tree.hpp"

#include <map>
#include <span>
#include <string>
#include <string_view>

namespace zabd::ops::subtree {

struct TenantPlaces {
    std::map<std::string, std::string, std::less<>> names{};  // by subtree
    std::string chroot{};                                     // of the paths that are asked about

    /// Empty: none.
    [[nodiscard]] std::string_view tenant_at(std::string_view path) const;
};

/// The tenants that admit the client, which has no chroot itself: one request, unless they are many. Without a chroot,
/// the client must have caught up. ZooKeeper and zabd 0.6 have none.
boost::asio::awaitable<TenantPlaces> tenant_places(client::Client& client, std::string chroot = {});

/// Why the node must not go to its path. Empty: it may.
[[nodiscard]] std::string why_exposed(const ExportedNode& node, const TenantPlaces& places);

/// kNoAuth shows that a node exists only if its ACL has refused, and not a tenant. Throws it in the latter case.
boost::asio::awaitable<void> require_admission(client::Client& client, std::span<const LookedUp> nodes);

}  // namespace zabd::ops::subtree
