#include "core/clients/limiter.hpp"

#include "base/assert.hpp"
#include "core/request.hpp"
#include "znode/path.hpp"
#include "znode/write_requests.hpp"

#include <algorithm>
#include <chrono>

namespace zabd::core {
namespace {

constexpr std::int64_t kSecondNs = 1'000'000'000;
constexpr std::int64_t kDebtMaxNs = 600 * kSecondNs;

std::int64_t in_ns(Instant time) { return std::chrono::nanoseconds(time.time_since_epoch()).count(); }

bool is_free(wire::OpCode op) {
    using enum wire::OpCode;
    return op == kPing || op == kAuth || op == kSasl || op == kCloseSession || op == kSetWatches || op == kSetWatches2;
}

std::string subtree_rule_name(const znode::Tenant& tenant) { return "of tenant " + tenant.name; }
std::string sessions_rule_name(const znode::Tenant& tenant) { return "for the sessions of tenant " + tenant.name; }

znode::LimitRules rules_of(const znode::Tenants& tenants) {
    using Of = znode::LimitRule::Of;
    znode::LimitRules rules;
    tenants.for_each([&](const znode::Tenant& tenant) {
        auto limits = tenant.limits;
        if (const auto sessions = std::exchange(limits.sessions, std::nullopt))
            rules[sessions_rule_name(tenant)] = {{.sessions = sessions}, Of::kIdentity, {}};
        if (limits != znode::Limits{}) rules[subtree_rule_name(tenant)] = {limits, Of::kSubtree, tenant.subtree};
    });
    return rules;
}

}  // namespace

// --- rules -----------------------------------------------------------------------------------------------------------

void Limiter::reload_rules(Outputs& out) {
    if (any()) forget_idle_accounts();
    if (!core_.machine().is_consistent() || core_.pipeline.residence() != Residence::kInMemory) return;
    const auto* node = core_.machine().state().tree.find(znode::kLimitsPath);
    const std::pair source(core_.machine().replacements(), node ? node->mzxid() : kZxidUnknown);
    const auto& tenants = core_.machine().state().tenants;
    if (source_ == source && edition_ == tenants.edition()) return;
    edition_ = tenants.edition();
    if (std::exchange(source_, source) == source) return set_rules(rules_, rules_of(tenants));
    auto [rules, fault] = znode::parse_limit_rules(node ? node->data.view() : std::string_view());
    if (fault)
        core_.log(Event::Kind::kWarning, "a rule in " + std::string(znode::kLimitsPath) + " has no effect: " + *fault,
                  out);
    rules.insert(core_.options.limit_rules.begin(), core_.options.limit_rules.end());
    if (rules != rules_)
        core_.log(Event::Kind::kPeer, "tenant limits are in force: rules=" + std::to_string(rules.size()), out);
    set_rules(std::move(rules), rules_of(tenants));
}

const znode::LimitRules::value_type* Limiter::rule_named(const std::string& name) const {
    const auto& rules = name.contains(' ') ? of_records_ : rules_;
    const auto found = rules.find(name);
    return found == rules.end() ? nullptr : &*found;
}

void Limiter::set_rules(znode::LimitRules rules, znode::LimitRules of_records) {
    // Clients that wait for the former rates ask again at once.
    std::set<std::pair<Instant, ConnectionId>> woken;
    for (const auto& [time, connection] : sleepers_) woken.emplace(Instant{}, connection);
    sleepers_ = std::move(woken);
    memberships_.clear();
    subtrees_.clear();
    const auto former_accounts = std::exchange(accounts_, {});
    // former_accounts point into these.
    const auto former_rules = std::exchange(rules_, std::move(rules));
    const auto former_of_records = std::exchange(of_records_, std::move(of_records));

    znode::SubtreeCounts::Tops with_watches;
    counts_bytes_ = false;
    for (const auto* source : {&rules_, &of_records_})
        for (const auto& named : *source) {
            const auto& [name, rule] = named;
            counts_bytes_ = counts_bytes_ || rule.bytes;
            if (rule.of != znode::LimitRule::Of::kSubtree) continue;
            auto& account = accounts_.try_emplace({name, {}}, Account{&named}).first->second;
            account.of_record = source == &of_records_;
            if (!account.of_record) subtrees_.push_back(&account);
            if (rule.watches) with_watches.insert(rule.tenant);
        }
    watches_.count_in(with_watches);
    if (!any()) return;
    for (const auto& [id, client] : clients_) {
        if (client.session == SessionId::kNone || client.phase == Client::Phase::kClosing) continue;
        count_session(memberships_[id]);
        join(client);
    }
    for (const auto& [key, former] : former_accounts) {
        const auto* named = rule_named(key.first);
        if (!named || named->second != former.limits()) continue;
        auto& account = accounts_.try_emplace(key, Account{named}).first->second;
        account.requests = former.requests;
        account.bytes = former.bytes;
    }
}

/// An account outlives its last member until its rates are paid for: short connections must not get a new one each.
void Limiter::forget_idle_accounts() {
    const auto now = core_.now.monotonic;
    if (now < sweep_at_) return;
    sweep_at_ = now + std::chrono::seconds(1);
    std::erase_if(accounts_, [&](const auto& entry) {
        const auto& account = entry.second;
        return !account.is_subtree() && account.members.empty() &&
               std::max(account.requests.used_until_ns, account.bytes.used_until_ns) < in_ns(now) - kSecondNs;
    });
}

// --- sessions --------------------------------------------------------------------------------------------------------

void Limiter::enroll(const Client& client) {
    if (!any()) return;
    memberships_[client.id].is_new = client.wants_new_session;
    join(client);
}

bool Limiter::count_new_session(const Client& client, Outputs& out) {
    auto& membership = join(client);
    if (membership.counted) return true;
    for (const auto* account : membership.accounts) {
        const auto& max = account->limits().sessions;
        if (membership.is_new && max && account->sessions >= *max) {
            out.items.emplace_back(client.hit(Limit::kSessions, account->rule->first));
            return false;
        }
    }
    count_session(membership);
    return true;
}

void Limiter::count_session(Membership& membership) {
    ZABD_ASSERT(!membership.counted);
    membership.counted = true;
    for (auto* account : membership.accounts) ++account->sessions;
}

Limiter::Membership& Limiter::join(const Client& client) {
    const auto known = memberships_.find(client.id);
    const bool is_current = known != memberships_.end() && known->second.identities == client.identities.size();
    return is_current ? known->second : join_anew(client);
}

Limiter::Membership& Limiter::join_anew(const Client& client) {
    ZABD_ASSERT(any());
    const bool super = std::ranges::count(client.identities, "super", &wire::Id::scheme) != 0;
    if (super) leave(client.id);
    auto& membership = memberships_[client.id];
    membership.identities = client.identities.size();
    membership.super = super;
    if (super) return membership;
    for (const auto& named : rules_)
        for (auto& tenant : znode::tenants_of(named.second, client.identities))
            join_account(client, membership,
                         accounts_.try_emplace({named.first, std::move(tenant)}, Account{&named}).first->second);
    if (of_records_.empty()) return membership;
    membership.subtrees.clear();
    znode::Permissions permissions(client.identities);
    for (const auto* tenant : core_.machine().state().tenants.admitting(client.identities)) {
        const bool writes = (znode::granted(*tenant, permissions) & wire::kWrite) != 0;
        if (const auto subtree = accounts_.find({subtree_rule_name(*tenant), {}}); subtree != accounts_.end()) {
            membership.subtrees.push_back(&subtree->second);
            if (writes && !membership.home) membership.home = &subtree->second;
        }
        const auto* named = tenant->limits.sessions ? rule_named(sessions_rule_name(*tenant)) : nullptr;
        if (named && writes)
            join_account(client, membership, accounts_.try_emplace({named->first, {}}, Account{named}).first->second);
    }
    return membership;
}

void Limiter::join_account(const Client& client, Membership& membership, Account& account) {
    ZABD_ASSERT(!account.is_subtree());
    if (!account.members.insert(client.id).second) return;
    membership.accounts.push_back(&account);
    if (membership.counted) ++account.sessions;
    account.watches_bound += watches_.count_of(client.id);
    // A session that reconnects brings its ephemerals, and which one it is may not be known yet.
    if (!membership.is_new || membership.counted)
        account.ephemerals_bound = std::max(account.ephemerals_bound, account.limits().ephemerals.value_or(0));
}

void Limiter::leave(ConnectionId connection) {
    const auto found = memberships_.find(connection);
    if (found == memberships_.end()) return;
    auto& membership = found->second;
    for (auto* account : membership.accounts) {
        const auto erased = account->members.erase(connection);
        ZABD_ASSERT(erased == 1);
        if (membership.counted) --account->sessions;
        ZABD_ASSERT(account->sessions <= account->members.size());
    }
    while (!membership.in_flight.empty()) {
        const auto write = membership.in_flight.pop_front();
        ZABD_ASSERT(write.account->ephemerals_in_flight >= write.ephemerals);
        write.account->ephemerals_in_flight -= write.ephemerals;
    }
    sleepers_.erase({membership.wakes_at, connection});
    memberships_.erase(found);
}

bool Limiter::all_accounts(const Membership& membership, auto&& visit) {
    if (membership.super) return true;
    const auto holds = [&](Account* account) { return visit(*account); };
    return std::ranges::all_of(membership.accounts, holds) && std::ranges::all_of(membership.subtrees, holds) &&
           std::ranges::all_of(subtrees_, holds);
}

bool Limiter::covers(const Account& account, const Client& client, std::string_view path) const {
    if (!account.is_subtree()) return true;
    if (path.empty() || !znode::is_at_or_below(path, account.limits().tenant)) return false;
    return account.of_record || is_admitted(client, path);  // only the clients that it admits have a record's
}

bool Limiter::is_admitted(const Client& client, std::string_view path) const {
    znode::Permissions permissions(client.identities);
    return client.is_admitted(core_.machine().state().tenants, path, permissions);
}

// --- rates -----------------------------------------------------------------------------------------------------------

Instant Limiter::Rate::reserve(Instant now, std::uint64_t amount, std::uint64_t per_second) {
    constexpr std::uint64_t kAmountMax = std::uint64_t{1} << 32;
    ZABD_ASSERT(per_second != 0);
    const auto start = std::max(used_until_ns, in_ns(now) - kSecondNs);
    const auto takes = static_cast<std::int64_t>(std::min(amount, kAmountMax) * kSecondNs / per_second);
    used_until_ns = std::min(start + takes, in_ns(now) + kDebtMaxNs);
    if (start <= in_ns(now)) return now;
    return Instant(std::chrono::ceil<Millis>(std::chrono::nanoseconds(start)));
}

/// A request takes its place in time when it is first looked at. So a tenant's connections are served in order.
bool Limiter::admits_request(const Client& client, const Request& request, std::size_t answer_bytes, Outputs& out) {
    if (is_free(request.header.op)) return true;
    const auto now = core_.now.monotonic;
    auto& membership = join(client);
    const bool overdue = membership.passes_at && client.held.paused() && now >= membership.wakes_at;
    if (!membership.passes_at) membership.passes_at = charge(client, membership, request, answer_bytes, out);
    if (now >= *membership.passes_at || overdue) {
        stop_waiting(client.id, membership);
        return true;
    }
    if (now >= membership.wakes_at) {
        membership.wakes_at = std::min(*membership.passes_at, now + client.timeout / 3);
        sleepers_.emplace(membership.wakes_at, client.id);
    }
    return false;
}

bool Limiter::would_delay(const Client& client, const Request& request, Outputs& out) {
    return charge(client, join(client), request, std::nullopt, out) > core_.now.monotonic;
}

void Limiter::skip_throttle(ConnectionId connection) { stop_waiting(connection, memberships_[connection]); }

void Limiter::stop_waiting(ConnectionId connection, Membership& membership) {
    if (!sleepers_.empty()) sleepers_.erase({membership.wakes_at, connection});
    membership.wakes_at = {};
    membership.passes_at.reset();
}

Instant Limiter::charge(const Client& client, const Membership& membership, const Request& request,
                        std::optional<std::size_t> answer_bytes, Outputs& out) {
    const auto now = core_.now.monotonic;
    if (membership.accounts.empty() && membership.subtrees.empty() && subtrees_.empty()) return now;
    const auto operations = operations_of(request.header.op, request.body);
    auto passes_at = now;
    const auto reserve = [&](const Account& account, Limit limit, Rate& rate, auto per_second, std::uint64_t amount) {
        const auto due = per_second ? rate.reserve(now, answer_bytes ? amount : 0, *per_second) : now;
        if (due > now) out.items.emplace_back(client.hit(limit, account.rule->first));
        passes_at = std::max(passes_at, due);
    };
    all_accounts(membership, [&](Account& account) {
        const auto& limits = account.limits();
        const auto inside = [&](const Operation& one) {
            return covers(account, client, one.path) || (&account == membership.home && !is_admitted(client, one.path));
        };
        const auto count = account.is_subtree() ? static_cast<std::size_t>(std::ranges::count_if(operations, inside))
                                                : std::max<std::size_t>(operations.size(), 1);
        if (count == 0) return true;
        reserve(account, Limit::kRequests, account.requests, limits.requests, count);
        reserve(account, Limit::kBytes, account.bytes, limits.bytes, request.frame.size() + answer_bytes.value_or(0));
        return true;
    });
    return passes_at;
}

void Limiter::charge_bytes(const Client& client, std::string_view path, std::size_t bytes) {
    all_accounts(join(client), [&](Account& account) {
        const auto& limits = account.limits();
        if (limits.bytes && covers(account, client, path))
            account.bytes.reserve(core_.now.monotonic, bytes, *limits.bytes);
        return true;
    });
}

std::optional<ConnectionId> Limiter::next_woken() {
    if (sleepers_.empty() || sleepers_.begin()->first > core_.now.monotonic) return std::nullopt;
    return sleepers_.extract(sleepers_.begin()).value().second;
}

// --- watches and ephemerals ------------------------------------------------------------------------------------------

bool Limiter::admits_watch(const Client& client, std::string_view path, Outputs& out) {
    if (!any()) return true;
    const bool admitted = all_accounts(join(client), [&](Account& account) {
        const auto& limits = account.limits();
        if (!limits.watches || !covers(account, client, path)) return true;
        if (watches_of(account) < *limits.watches) return true;
        out.items.emplace_back(client.hit(Limit::kWatches, account.rule->first));
        return false;
    });
    if (admitted) count_watches(client, 1);
    return admitted;
}

void Limiter::count_watches(const Client& client, std::size_t count) {
    if (!any()) return;
    for (auto* account : memberships_[client.id].accounts) account->watches_bound += count;
}

/// Below the limit, the result may be an upper bound.
std::uint64_t Limiter::watches_of(Account& account) const {
    if (account.is_subtree()) return watches_.subtrees().in(account.limits().tenant);
    if (account.watches_bound < account.limits().watches) return account.watches_bound;
    account.watches_bound = 0;
    for (const auto member : account.members) account.watches_bound += watches_.count_of(member);
    return account.watches_bound;
}

bool Limiter::charge_ephemerals(const Client& client, const Request& request, Outputs& out) {
    const auto paths = znode::requested_ephemerals(request.header.op, request.body);
    if (paths.empty()) return true;
    std::vector<Membership::InFlight> charges;
    const bool admitted = all_accounts(join(client), [&](Account& account) {
        const auto& limits = account.limits();
        const auto inside = [&](std::string_view path) { return covers(account, client, path); };
        const auto more = limits.ephemerals ? static_cast<std::uint64_t>(std::ranges::count_if(paths, inside)) : 0;
        if (more == 0) return true;
        charges.push_back({request.header.xid, &account, more});
        if (ephemerals_of(account, more) + more <= *limits.ephemerals) return true;
        out.items.emplace_back(client.hit(Limit::kEphemerals, account.rule->first));
        return false;
    });
    if (!admitted) return false;
    for (const auto& charge : charges) {
        charge.account->ephemerals_bound += charge.ephemerals;
        charge.account->ephemerals_in_flight += charge.ephemerals;
        memberships_[client.id].in_flight.push_back({charge.xid, charge.account, charge.ephemerals});
    }
    return true;
}

/// Includes those in flight. The result may be an upper bound, if `more` still fit within the limit.
std::uint64_t Limiter::ephemerals_of(Account& account, std::uint64_t more) const {
    const auto& tree = core_.machine().state().tree;
    if (account.is_subtree()) return tree.sums_at(account.limits().tenant).ephemerals + account.ephemerals_in_flight;
    if (account.ephemerals_bound + more <= account.limits().ephemerals) return account.ephemerals_bound;
    account.ephemerals_bound = account.ephemerals_in_flight;
    for (const auto member : account.members)
        account.ephemerals_bound += tree.ephemeral_count_of(clients_.at(member).session);
    return account.ephemerals_bound;
}

void Limiter::release_ephemerals(const Client& client, Xid xid) {
    auto& in_flight = memberships_[client.id].in_flight;
    while (!in_flight.empty() && in_flight.front().xid == xid) {
        const auto write = in_flight.pop_front();
        ZABD_ASSERT(write.account->ephemerals_in_flight >= write.ephemerals);
        write.account->ephemerals_in_flight -= write.ephemerals;
    }
}

}  // namespace zabd::core
