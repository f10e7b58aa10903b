#include "znode/tenant_changes.hpp"

#include "base/text.hpp"
#include "znode/path.hpp"

namespace zabd::znode {
namespace {

std::string overlap_with(const Tenant& other) {
    return "its subtree overlaps " + printable(other.subtree) + " of the tenant " + printable(other.name);
}

std::string too_many_tenants() { return "there may be " + std::to_string(kTenantsMax) + " tenants at most"; }

}  // namespace

std::string why_record_is_refused(const Tenants& tenants, std::string_view name, std::string_view data) {
    const auto [tenant, fault] = parse_tenant(name, data);
    if (fault) return *fault;
    if (const auto* former = tenants.named(name)) {
        if (former->subtree == tenant.subtree) return {};
        return "its subtree cannot change, which would open " + printable(former->subtree) + ". Add another tenant";
    }
    if (const auto* other = tenants.overlapping(tenant.subtree)) return overlap_with(*other);
    return tenants.size() < kTenantsMax ? "" : too_many_tenants();
}

std::string TenantChanges::check(std::string_view path, std::string_view data, bool persistent) {
    if (!persistent) return "the nodes of tenants must be persistent";
    if (path == kTenantsPath) return {};
    const auto name = tenant_named_by(path);
    if (!name) return "a tenant's record cannot have children";
    if (auto why = why_record_is_refused(tenants_, *name, data); !why.empty() || tenants_.named(*name)) return why;
    if (tenants_.size() + added_.size() >= kTenantsMax) return too_many_tenants();
    auto tenant = parse_tenant(*name, data).tenant;
    for (const auto& other : added_)
        if (is_at_or_below(tenant.subtree, other.subtree) || is_at_or_below(other.subtree, tenant.subtree))
            return overlap_with(other);
    if (tenants_.empty() && added_.empty() && objection_)
        if (auto why = objection_(); !why.empty()) return why;
    added_.push_back(std::move(tenant));
    return {};
}

}  // namespace zabd::znode
