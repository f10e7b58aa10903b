#include "ops/subtree/tenant_places.hpp"

#include "base/text.hpp"
#include "ops/tenants/questions.hpp"
#include "wire/inherited_acl.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <utility>
#include <vector>

namespace zabd::ops::subtree {

std::string_view TenantPlaces::tenant_at(std::string_view path) const {
    if (names.empty()) return {};
    const auto full = chroot + std::string(path);
    for (std::string_view up = full; up.size() > 1; up = znode::parent_path(up))
        if (const auto found = names.find(up); found != names.end()) return found->second;
    return {};
}

boost::asio::awaitable<TenantPlaces> tenant_places(client::Client& client, std::string chroot) {
    TenantPlaces places{.chroot = std::move(chroot)};
    const auto ask = tenants::asking(client, !places.chroot.empty());
    try {
        auto listing = tenants::list(ask);
        const auto listed = co_await std::move(listing);
        for (const auto& tenant : listed.at("tenants"))
            places.names.emplace(tenant.at("subtree").get<std::string>(), tenant.at("name").get<std::string>());
    } catch (const tenants::Refusal& refusal) {
        if (refusal.kind != tenants::Refusal::Kind::kUnsupported)
            throw Failure{client::Errc::kNoAuth, "/", refusal.message};
    } catch (const boost::system::system_error& failure) {
        throw Failure{failure.code(), "/"};
    }
    co_return places;
}

std::string why_exposed(const ExportedNode& node, const TenantPlaces& places) {
    if (node.tenant.empty() || !places.tenant_at(node.path).empty()) return {};
    if (!node.lacks_acl && !wire::anybody_may(wire::kAllPermissions, node.acl)) return {};
    return fmt::format(
        "{} would be open to everybody: only the tenant {} protects its original. Choose a place in a tenant, or close "
        "the ACLs first, or add --leave-open, or leave_open over HTTP",
        printable(node.path), printable(node.tenant));
}

boost::asio::awaitable<void> require_admission(client::Client& client, std::span<const LookedUp> nodes) {
    std::vector<std::string> missing;  // such a node has no ACL, so only a tenant refuses it
    for (const auto& node : nodes)
        if (node.error == client::Errc::kNoAuth && node.path != znode::kRootPath)
            missing.push_back(node.path + "/zabd-missing");
    const auto found = co_await look_up(client, std::move(missing));
    for (const auto& child : found) {
        if (!exists(child) || !child.error) continue;
        const std::string path(znode::parent_path(child.path));
        throw Failure{child.error, path, printable(path) + " belongs to a tenant that gives you no grant"};
    }
}

}  // namespace zabd::ops::subtree
