#include "znode/tenants.hpp"

#include "base/assert.hpp"
#include "znode/path.hpp"
#include "znode/tree.hpp"

#include <algorithm>
#include <bit>

namespace zabd::znode {
namespace {

using Place = Standing::Place;

constexpr std::size_t kForMany = 0;
constexpr std::size_t kQuotaDepth = 2;  // of kQuotaPath, and of kTenantsPath

std::size_t grantee_key(const wire::Id& identity) {
    const bool many = identity.scheme == "ip" || identity.scheme == "world";
    return many ? kForMany : std::hash<std::string>{}(identity.id);
}

}  // namespace

std::int32_t granted(const Tenant& tenant, Permissions& caller) {
    const bool has_grants = !tenant.grants.empty();  // an empty ACL would be open
    if ((has_grants && caller.allow(tenant.grants, wire::kAdmin)) || is_operator(caller.identities()))
        return kGrantManage;
    if (!has_grants) return 0;
    if (caller.allow(tenant.grants, wire::kWrite)) return kGrantWrite;
    return caller.allow(tenant.grants, wire::kRead) ? kGrantRead : 0;
}

// --- the records -----------------------------------------------------------------------------------------------------

Tenants::Tenants(const Tree& tree) {
    const auto* records = tree.find(kTenantsPath);
    if (!records) return;
    tree.for_each_child(*records, [&](const Node& record) { put(record); });
    if (std::cmp_greater(records->creations(), records->child_count())) removed_at_ = records->pzxid();
    changed_at_ = std::max(changed_at_, removed_at_);
}

void Tenants::put(const Node& record) {
    erase(record.name(), record.mzxid());
    auto tenant = parse_tenant(record.name(), record.data.view()).tenant;
    if (tenant.subtree.empty()) return;
    const auto& [name, entry] =
        *entries_.emplace(record.name(), Entry{std::move(tenant), record.czxid, record.mzxid()}).first;
    const std::string_view subtree = entry.subtree;
    by_subtree_[{subtree, name}] = &entry;
    index_subtree(subtree);
    depths_ |= std::uint64_t{1} << (std::ranges::count(subtree, '/') - 1);
    for (const auto& grant : entry.grants) by_grantee_.emplace(grantee_key(grant.id), name);
}

void Tenants::remove(std::string_view name, Zxid zxid) {
    erase(name, zxid);
    removed_at_ = std::max(removed_at_, zxid);
}

void Tenants::erase(std::string_view name, Zxid zxid) {
    edition_ = std::make_shared<char>();
    changed_at_ = std::max(changed_at_, zxid);
    const auto found = entries_.find(name);
    if (found == entries_.end()) return;
    const auto& tenant = found->second;
    for (const auto& grant : tenant.grants) by_grantee_.erase({grantee_key(grant.id), name});
    by_subtree_.erase({tenant.subtree, name});
    index_subtree(tenant.subtree);
    entries_.erase(found);
}

void Tenants::index_subtree(std::string_view subtree) {
    tops_.erase(subtree);
    const auto first = by_subtree_.lower_bound({subtree, {}});
    if (first != by_subtree_.end() && first->first.first == subtree) tops_.emplace(first->first.first, first->second);
}

const Tenant* Tenants::named(std::string_view name) const {
    const auto found = entries_.find(name);
    return found == entries_.end() ? nullptr : &found->second;
}

const Tenants::Entry* Tenants::entry_covering(std::string_view path) const {
    std::size_t end = 0;
    for (auto depths = depths_; depths != 0 && end < path.size(); depths >>= 1) {
        end = std::min(path.find('/', end + 1), path.size());
        if ((depths & 1) == 0) continue;
        if (const auto top = tops_.find(path.substr(0, end)); top != tops_.end()) return top->second;
    }
    return nullptr;
}

const Tenant* Tenants::covering(std::string_view path) const { return entry_covering(path); }

std::ranges::subrange<Tenants::BySubtree::const_iterator> Tenants::range_below(std::string_view path) const {
    if (empty() || path.size() >= kSubtreeBytesMax) return {by_subtree_.end(), by_subtree_.end()};
    const auto first = child_path(path, "");
    auto end = first;
    ++end.back();
    return {by_subtree_.lower_bound({first, {}}), by_subtree_.lower_bound({end, {}})};
}

std::vector<const Tenant*> Tenants::below(std::string_view path) const {
    std::vector<const Tenant*> tenants;
    for (const auto& [key, entry] : range_below(path)) tenants.push_back(entry);
    return tenants;
}

const Tenant* Tenants::overlapping(std::string_view path) const {
    const auto lower = range_below(path);
    return lower.empty() ? covering(path) : lower.front().second;
}

NodeSums Tenants::usage_of(const Tenant& tenant, const Tree& tree) {
    const auto& entry = static_cast<const Entry&>(tenant);
    const auto& store = tree.store();
    if (entry.top_slot >= store.slot_count() || store.at(entry.top_slot).id != entry.top_id) {
        entry.top_slot = store.find(entry.subtree);
        if (entry.top_slot == kNoSlot) return {};
        entry.top_id = store.at(entry.top_slot).id;
    }
    const auto& top = store.at(entry.top_slot);
    auto sums = store.sums_below(top);
    return sums += NodeSums::of(top);
}

void Tenants::for_each(const std::function<void(const Tenant&)>& visit) const {
    for (const auto& [name, entry] : entries_) visit(entry);
}

std::vector<const Tenant*> Tenants::admitting(Identities identities) const {
    std::set<std::size_t> keys{kForMany};
    for (const auto& identity : identities) keys.insert(grantee_key(identity));
    std::set<std::string_view> names;
    for (const auto key : keys)
        for (auto at = by_grantee_.lower_bound({key, {}}); at != by_grantee_.end() && at->first == key; ++at)
            names.insert(at->second);
    Permissions caller(identities);
    std::vector<const Tenant*> tenants;
    for (const auto name : names)
        if (const auto* tenant = named(name); caller.allow(tenant->grants, wire::kRead)) tenants.push_back(tenant);
    return tenants;
}

Zxid Tenants::settled_at(std::string_view path) const {
    if (const auto* entry = entry_covering(path)) return std::min(entry->created_at, removed_at_);
    if (path == kRootPath || is_at_or_below(path, kSystemPath)) return changed_at_;
    auto zxid = removed_at_;
    for (const auto& [key, entry] : range_below(path)) zxid = std::max(zxid, entry->changed_at);
    return zxid;
}

void Tenants::check_invariants(const Tree& tree) const {
    const Tenants read(tree);
    ZABD_ASSERT(read.size() == size() && read.by_grantee_ == by_grantee_ && read.tops_.size() == tops_.size());
    for (const auto& [name, entry] : read.entries_) {
        ZABD_ASSERT(named(name) && *named(name) == entry);
        ZABD_ASSERT(covering(entry.subtree)->name == read.covering(entry.subtree)->name);
    }
}

// --- the check -------------------------------------------------------------------------------------------------------

Standing Tenants::look_up(std::string_view path, Permissions& caller) const {
    if (const auto* tenant = covering(path))
        return {Place::kSubtree, granted(*tenant, caller), tenant, tenant->subtree.size()};
    if (!path.starts_with(kSystemPath)) return {};
    if (is_at_or_below(path, kTenantsPath)) return in_records(path, caller);
    if (is_at_or_below(path, kCredentialsPath))
        return {Place::kCredentials, is_operator(caller.identities()) ? wire::kAllPermissions : 0, nullptr,
                kCredentialsPath.size()};
    return is_at_or_below(path, kQuotaPath) ? in_quotas(path, caller) : Standing{};
}

/// Anybody may list the names. A record is not public, because it may have the hashes of passwords.
Standing Tenants::in_records(std::string_view path, Permissions& caller) const {
    const auto top = path.substr(0, path.find('/', kTenantsPath.size() + 1));
    const auto* tenant = top == kTenantsPath ? nullptr : named(base_name(top));
    const bool reads = top == kTenantsPath || (tenant && granted(*tenant, caller) == kGrantManage);
    const auto permissions = is_operator(caller.identities()) ? wire::kAllPermissions : reads ? kGrantRead : 0;
    return {Place::kRecords, permissions, tenant, top.size()};
}

Standing Tenants::in_quotas(std::string_view path, Permissions& caller) const {
    const auto* tenant = covering(path.substr(kQuotaPath.size()));
    const bool reads = !tenant || granted(*tenant, caller) != 0;
    const auto permissions = is_operator(caller.identities()) ? wire::kAllPermissions : reads ? kGrantRead : 0;
    return {Place::kQuotas, permissions, tenant, kQuotaPath.size() + (tenant ? tenant->subtree.size() : 0)};
}

bool Tenants::bars_shallow(const Tree& tree, const Node& node, Identities identities) const {
    auto names_left = static_cast<std::size_t>(std::bit_width(depths_)) + kQuotaDepth;
    for (auto slot = node.parent; slot != kNoSlot; slot = tree.at(slot).parent)
        if (names_left-- == 0) return false;
    return !standing_at(tree.path_of(node), identities).allows();
}

bool Tenants::leads_to_own(std::string_view path, std::int32_t wanted, Permissions& caller) const {
    return std::ranges::any_of(range_below(path),
                               [&](const auto& one) { return (granted(*one.second, caller) & wanted) != 0; });
}

std::size_t Tenants::nodes_hidden_below(const Tree& tree, std::string_view path, Permissions& caller) const {
    std::size_t hidden = 0;
    const auto add = [&](const std::string& top) {
        if (const auto* node = tree.find(top)) hidden += tree.descendant_count(*node);
    };
    const auto is_closed = [&](const Tenant& tenant) {
        return covering(tenant.subtree) == &tenant && granted(tenant, caller) == 0;
    };
    if (covering(path)) return 0;
    for (const auto* tenant : below(path))
        if (is_closed(*tenant)) add(tenant->subtree);
    const bool in_quotas = is_at_or_below(path, kQuotaPath);
    if (!in_quotas && !is_at_or_below(kQuotaPath, path.empty() ? kRootPath : path)) return hidden;
    for (const auto* tenant : below(in_quotas ? path.substr(kQuotaPath.size()) : kRootPath))
        if (is_closed(*tenant)) add(std::string(kQuotaPath) + tenant->subtree);
    return hidden;
}

Standing TenantGate::ask(const Tenants& tenants, std::string_view path, Permissions& caller) {
    const auto standing = tenants.standing_at(path, caller);
    if (standing.place != Place::kSubtree) return standing;
    edition_ = tenants.edition();
    identities_ = caller.identities().size();
    return last_ = standing;
}

}  // namespace zabd::znode
