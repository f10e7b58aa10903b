#include "admin/auth/tenant_grants.hpp"

#include "admin/ask.hpp"
#include "admin/reply.hpp"
#include "znode/path.hpp"
#include "znode/tenants.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::admin {

TenantGrants TenantGrants::own(const core::Inspector& member, znode::Identities identities) {
    const std::vector<wire::Id> super{{"super", ""}};  // the record's ACL may hide its stat
    znode::Permissions caller(identities);
    TenantGrants grants;
    grants.has_tenants_ = !member.tenants().empty();
    for (const auto* tenant : member.tenants().admitting(identities)) {
        if (member.tenants().covering(tenant->subtree) != tenant) continue;
        auto& grant = grants.by_subtree_[tenant->subtree];
        if (znode::granted(*tenant, caller) != znode::kGrantManage) continue;
        if (const auto [error, record] = member.node(znode::record_path(tenant->name), super); record.readable)
            grant.managed_since = Added{record.stat.czxid, WallTime{record.stat.ctime}};
    }
    return grants;
}

TenantGrants TenantGrants::all(const core::Inspector& member, znode::Identities identities) {
    auto grants = own(member, identities);
    member.tenants().for_each([&](const znode::Tenant& tenant) { grants.by_subtree_.try_emplace(tenant.subtree); });
    return grants;
}

const std::pair<const std::string, TenantGrants::Grant>* TenantGrants::covering(std::string_view path) const {
    for (std::size_t end = 0; !empty() && end < std::min(path.size(), znode::kSubtreeBytesMax);) {
        end = std::min(path.find('/', end + 1), path.size());
        if (const auto found = by_subtree_.find(path.substr(0, end)); found != by_subtree_.end()) return &*found;
    }
    return nullptr;
}

bool TenantGrants::has_below(std::string_view path) const {
    return std::ranges::any_of(by_subtree_, [&](const auto& one) { return znode::is_at_or_below(one.first, path); });
}

std::optional<TenantGrants::Added> TenantGrants::managed_since(std::string_view path) const {
    const auto* found = covering(path);
    return found ? found->second.managed_since : std::nullopt;
}

std::vector<std::string> TenantGrants::managed_from(std::string_view path) const {
    std::vector<std::string> subtrees;
    for (const auto& [subtree, grant] : by_subtree_)
        if (grant.managed_since && znode::is_at_or_below(subtree, path)) subtrees.push_back(subtree);
    return subtrees;
}

boost::asio::awaitable<TenantGrants> grants_of(server::Queries& queries, const Caller& caller) {
    return ask(queries, [identities = caller.identities](server::QueryContext& context) {
        return TenantGrants::own(context.core().inspect(), identities);
    });
}

boost::asio::awaitable<TenantGrants> reading_grants_of(server::Queries& queries, const Caller& caller) {
    auto grants = co_await grants_of(queries, caller);
    if (caller.role == AccessRole::kApplication && grants.empty())
        fail_without_grant(caller, AccessRole::kReader, wire::kRead);
    co_return grants;
}

boost::asio::awaitable<bool> is_team_certificate(server::Queries& queries, const std::vector<std::string>& subjects) {
    std::vector<wire::Id> identities;
    identities.reserve(subjects.size());
    for (const auto& subject : subjects) identities.push_back({"x509", subject});
    return ask(queries, [identities = std::move(identities)](server::QueryContext& context) {
        const auto names_it = [&](const wire::Acl& grant) {
            return grant.id.scheme == "x509" && znode::allowed({grant}, wire::kWrite, identities);
        };
        return std::ranges::any_of(
            context.core().inspect().tenants().admitting(identities),
            [&](const znode::Tenant* tenant) { return std::ranges::any_of(tenant->grants, names_it); });
    });
}

void fail_without_grant(const Caller& caller, AccessRole role, std::int32_t permissions) {
    throw RequestFailed{
        error_reply(403, "Forbidden",
                    fmt::format("this needs the role {}, or within a tenant its grant {}; the caller has the role {}",
                                name_of(role), znode::level_needed(permissions), name_of(caller.role)))};
}

}  // namespace zabd::admin
