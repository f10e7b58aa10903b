#include "core/inspect/tenant_queries.hpp"

#include "base/host_port.hpp"
#include "base/text.hpp"
#include "wire/requests.hpp"
#include "znode/access_decision.hpp"
#include "znode/path.hpp"
#include "znode/tenant_changes.hpp"

#include <algorithm>
#include <bit>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

namespace zabd::core {
namespace {

using wire::ErrorCode;
using wire::TenantAnswer;
using wire::TenantQuestion;

TenantAnswer refused_question(ErrorCode error, std::string why) { return {.error = error, .why = std::move(why)}; }

std::int32_t granted_to(const znode::Tenant& tenant, znode::Identities identities) {
    znode::Permissions permissions(identities);
    return znode::granted(tenant, permissions);
}

std::string shown_identity(const wire::Id& identity) {
    return identity.scheme + ":" + printable(znode::public_id(identity));
}

wire::TenantView tenant_view(const znode::Tenant& tenant, const znode::Tree& tree, znode::Identities caller) {
    const auto sums = tree.sums_at(tenant.subtree);
    const znode::Tenant bare{.name = {}, .subtree = tenant.subtree, .limits = tenant.limits, .quota = tenant.quota};
    wire::TenantView view{.name = tenant.name,
                          .record = znode::text_of(bare),
                          .access = granted_to(tenant, caller),
                          .nodes = sums.nodes,
                          .bytes = static_cast<std::int64_t>(sums.data_bytes),
                          .ephemerals = sums.ephemerals};
    if (view.access != znode::kGrantManage) return view;
    for (const auto& [permissions, identity] : tenant.grants)
        view.grants.push_back({permissions, {identity.scheme, std::string(znode::public_id(identity))}});
    return view;
}

// --- connections -----------------------------------------------------------------------------------------------------

/// What an HTTP stream or long poll waits for. nullptr: the client is none.
const SubtreeQuery* followed_by(const Client& client) {
    const auto* query = std::get_if<SubtreeQuery>(client.lookup.get());
    return query && query->request.action == wire::SubtreeRequest::Action::kFollow ? query : nullptr;
}

/// One page of a pass over the connected clients, and over the watches of some of them.
class ClientPage {
public:
    /// The references outlive this. It sets `more` and `next` of the answer.
    ClientPage(const ClientMap& clients, const znode::Watches& watches, const wire::TenantCursor& from,
               TenantAnswer& answer)
        : watches_(watches), from_(from), answer_(answer) {
        for (const auto& [id, client] : clients)
            if (number_of(id) >= from.connection && (client.session != SessionId::kNone || followed_by(client)) &&
                client.phase != Client::Phase::kClosing)
                left_.emplace_back(number_of(id), &client);
        std::ranges::make_heap(left_, std::ranges::greater{});
    }

    /// In the order of their connections. nullptr: the page is full, or there are no more.
    [[nodiscard]] const Client* next() {
        if (answer_.more || left_.empty()) return nullptr;
        std::ranges::pop_heap(left_, std::ranges::greater{});
        const auto [number, client] = left_.back();
        left_.pop_back();
        if (items_++ < TenantQueries::kPageItems) return client;
        continue_at(number, 0);
        return nullptr;
    }
    void count(std::size_t items) { items_ += items; }
    /// Whether an earlier page has had the client too.
    [[nodiscard]] bool continues(const Client& client) const {
        return number_of(client.id) == from_.connection && from_.watches > 0;
    }

    struct Watched {
        std::int64_t inside = 0;
        std::int64_t from_above = 0;  // recursive watches and feeds
    };
    /// May count only some, and then ends the page.
    [[nodiscard]] Watched watches_of(const Client& client, std::string_view subtree) {
        if (const auto* query = followed_by(client))
            return znode::is_at_or_below(query->root, subtree)
                       ? Watched{.inside = 1}
                       : Watched{.from_above = query->request.scope.depth == wire::Depth::kAll &&
                                                       znode::is_at_or_below(subtree, query->root)
                                                   ? 1
                                                   : 0};
        const auto all = watches_.count_of(client.id);
        const auto begin = continues(client) ? std::min(static_cast<std::size_t>(from_.watches), all) : 0;
        const auto some = std::min(all - begin, TenantQueries::kPageItems);
        Watched watched;
        watches_.for_each_of(client.id, begin, some, [&](std::string_view path, const auto& kinds) {
            const auto is_deep = [](znode::WatchKind kind) {
                return kind == znode::WatchKind::kPersistentRecursive || kind == znode::WatchKind::kFeed;
            };
            if (znode::is_at_or_below(path, subtree)) {
                ++watched.inside;
            } else if (std::ranges::any_of(kinds, is_deep) && znode::is_at_or_below(subtree, path)) {
                ++watched.from_above;
            }
        });
        items_ += some;
        if (begin + some < all) continue_at(number_of(client.id), begin + some);
        return watched;
    }

private:
    static std::int64_t number_of(ConnectionId id) { return static_cast<std::int64_t>(id); }
    void continue_at(std::int64_t connection, std::size_t watches) {
        answer_.more = true;
        answer_.next = {.connection = connection, .watches = static_cast<std::int64_t>(watches)};
    }

    const znode::Watches& watches_;
    const wire::TenantCursor& from_;
    TenantAnswer& answer_;
    std::vector<std::pair<std::int64_t, const Client*>> left_;
    std::size_t items_ = 0;
};

/// So many grants cost about as much to compare as one item of a page.
constexpr std::size_t kGrantsPerItem = 8;

std::int64_t ephemerals_in(const znode::Tree& tree, SessionId session, std::string_view subtree) {
    const auto& slots = tree.ephemerals().slots();
    std::int64_t count = 0;
    for (auto at = slots.lower_bound({session, NodeId::kNone}); at != slots.end() && at->first.first == session; ++at)
        count += znode::is_at_or_below(tree.path_of(tree.at(at->second)), subtree) ? 1 : 0;
    return count;
}

// --- records ---------------------------------------------------------------------------------------------------------

/// Whether the ACL keeps a holder of the grant from reading the node, or from creating children that the grant allows.
bool keeps_out(const wire::AclList& acl, const wire::Acl& grant) {
    auto holder = grant.id;
    if (holder.scheme == "ip") holder.id.resize(std::min(holder.id.find('/'), holder.id.size()));
    const auto lacks = [&](std::int32_t wanted) {
        return (grant.permissions & wanted) != 0 && !znode::allowed(acl, wanted, {&holder, 1});
    };
    return lacks(wire::kRead) || lacks(wire::kCreate);
}

std::vector<std::string> warnings_of(const znode::Tenant& tenant, const znode::State& state, const Options& options) {
    constexpr std::size_t kWarningsMax = 10;
    std::vector<std::string> warnings;
    const auto sums = state.tree.sums_at(tenant.subtree);
    if (sums.nodes > tenant.quota.nodes.value_or(UINT64_MAX) ||
        sums.data_bytes > tenant.quota.bytes.value_or(UINT64_MAX))
        warnings.push_back(tenant.subtree + " is over the quota already: it has " + std::to_string(sums.nodes) +
                           " nodes and " + std::to_string(sums.data_bytes) + " bytes");
    const auto* top = options.prepare.check_acls ? state.tree.find(tenant.subtree) : nullptr;
    const auto& schemes = options.prepare.acl_schemes;
    for (const auto& grant : tenant.grants) {
        if (warnings.size() == kWarningsMax) break;
        const auto& scheme = grant.id.scheme;
        if ((scheme == "x509" && !schemes.x509) || (scheme == "sasl" && !schemes.sasl)) {
            warnings.push_back("no client can be " + shown_identity(grant.id) + ", because the server has no " +
                               (scheme == "x509" ? "mTLS" : "SASL"));
        } else if (top && keeps_out(state.acls.list(top->acl), grant)) {
            warnings.push_back("the ACL of " + tenant.subtree + " keeps " + shown_identity(grant.id) +
                               " out, in spite of its grant. To leave it to the tenant, set it to world:anyone:cdrwa");
        }
    }
    return warnings;
}

// --- access ----------------------------------------------------------------------------------------------------------

/// Hashes are never shown, so a digest may be named by its user. It is then the first that a rule at the path has.
std::string digest_named(std::string_view user, const znode::State& state, std::string_view path) {
    std::vector<const wire::AclList*> rules;
    if (const auto* tenant = state.tenants.standing_at(path, znode::Identities{}).tenant)
        rules.push_back(&tenant->grants);
    for (const auto place : {path, znode::parent_path(path)})
        if (const auto* node = state.tree.find(place)) rules.push_back(&state.acls.list(node->acl));
    for (const auto* list : rules)
        for (const auto& entry : *list)
            if (entry.id.scheme == "digest" && znode::public_id(entry.id) == user) return entry.id.id;
    return std::string(user);
}

/// nullopt: no client can have it.
std::optional<wire::Id> identity_named(std::string_view text, const znode::State& state, std::string_view path) {
    const auto scheme = take_until(":", text);
    const bool valid = scheme == "ip"      ? is_ip_address(text)
                       : scheme == "world" ? text == "anyone"
                       : scheme == "token" ? znode::is_token_name(text)
                                           : scheme == "x509" || scheme == "sasl" || scheme == "digest";
    if (!valid || text.empty()) return std::nullopt;
    const bool lacks_hash = scheme == "digest" && !text.contains(':');
    return wire::Id{std::string(scheme), lacks_hash ? digest_named(text, state, path) : std::string(text)};
}

/// A digest counts by its user, so that the answer does not confirm a guess of the super user's password.
bool names_super_user(const wire::Id& identity, const AuthenticationOptions& options) {
    if (identity.scheme == "x509") return identity.id == options.super_certificate;
    if (identity.scheme == "sasl") return std::ranges::count(options.super_users, identity.id) != 0;
    return identity.scheme == "digest" && options.super_digest.starts_with(identity.id + ":");
}

}  // namespace

ReadOutcome TenantQueries::answer(const ReadContext& context, std::string_view body, wire::Encoder& out) const {
    const auto path = wire::Decoder(body).get_counted().value_or("");
    if (!path.starts_with(wire::kTenantQueryPrefix)) return {ErrorCode::kNoNode};
    const auto bytes = from_hex(path.substr(wire::kTenantQueryPrefix.size())).value_or("");
    const auto question = wire::decoded<TenantQuestion>(bytes);
    if (!question) return {ErrorCode::kNoNode};
    const bool is_paged =
        question->kind != TenantQuestion::Kind::kServer && question->kind != TenantQuestion::Kind::kAccess;
    context.core.work.add((is_paged ? kPageItems + (clients_.size() + state().tenants.size()) / 4 : 8) * Work::kItem);
    const auto data = wire::encoded(answer(*question, context.client.identities, context.client.id));
    if (!context.reserve_body(data.size())) return {.error = ErrorCode::kSystemError, .refused_bytes = data.size()};
    wire::encode(out, wire::DataReply{std::string_view(data), znode::stat_of({}, {}, data.size())});
    return {};
}

TenantAnswer TenantQueries::answer(const TenantQuestion& question, znode::Identities caller, ConnectionId asker) const {
    using enum TenantQuestion::Kind;
    if ((question.kind == kCheck || question.kind == kShutOut) && !znode::is_operator(caller))
        return refused_question(ErrorCode::kNoAuth, "only operators change tenants");
    switch (question.kind) {
        case kServer: return {.server = server_for(caller)};
        case kList: return list(question.from.name, caller);
        case kUsage: return usage(question, caller, asker);
        case kCheck: return check(question, caller);
        case kShutOut: return shut_out(question);
        case kAccess: return access(question, caller);
    }
    return refused_question(ErrorCode::kBadArguments, "this version of zabd does not know the question");
}

wire::TenantServer TenantQueries::server_for(znode::Identities caller) const {
    const auto& [prepare, users] = std::tie(core_.options.prepare, core_.options.authentication);
    wire::TenantServer server{
        .is_operator = znode::is_operator(caller),
        .has_super_user = !users.super_digest.empty() || !users.super_certificate.empty() || !users.super_users.empty(),
        .has_x509 = prepare.acl_schemes.x509};
    if (core_.pipeline.standalone()) return server;
    const auto members = core_.zab().members().in_force();
    server.id = core_.options.zab.self;
    for (const auto* ids : {&members.membership.voters(), &members.membership.observers()})
        server.members.insert(server.members.end(), ids->begin(), ids->end());
    if (znode::decide_access(state(), prepare.check_acls, caller, wire::kRead, znode::kConfigPath).allowed)
        server.lines = members.text;
    return server;
}

TenantAnswer TenantQueries::list(const std::string& from, znode::Identities caller) const {
    constexpr std::size_t kItemsPerTenant = 4;
    constexpr std::size_t kAnswerBytes = 128 << 10;
    TenantAnswer answer;
    std::size_t items = 0;
    std::size_t bytes = 0;
    const auto add = [&](const znode::Tenant& tenant) {
        if (answer.more || tenant.name < from) return;
        answer.more = items >= kPageItems || bytes >= kAnswerBytes;
        if (answer.more) {
            answer.next.name = tenant.name;
            return;
        }
        items += kItemsPerTenant + tenant.grants.size();
        wire::SizeCounter size;
        wire::encode(size, answer.tenants.emplace_back(tenant_view(tenant, state().tree, caller)));
        bytes += size.bytes;
    };
    if (znode::is_operator(caller)) {
        state().tenants.for_each(add);
    } else {
        for (const auto* tenant : state().tenants.admitting(caller))
            if (!tenant->grants.empty()) add(*tenant);
    }
    return answer;
}

TenantAnswer TenantQueries::usage(const TenantQuestion& question, znode::Identities caller, ConnectionId asker) const {
    const auto* tenant = state().tenants.named(question.name);
    if (!tenant) return refused_question(ErrorCode::kNoNode, "there is no tenant " + printable(question.name));
    if (granted_to(*tenant, caller) == 0)
        return refused_question(ErrorCode::kNoAuth, "the tenant " + printable(tenant->name) + " gives you no grant");
    TenantAnswer answer;
    if (question.from.connection == 0) {
        answer.tenants.push_back(tenant_view(*tenant, state().tree, caller));
        const auto rate = loads_.rate_of(tenant->name);
        answer.usage = {.requests_per_second = rate.requests, .bytes_per_second = rate.bytes};
    }
    ClientPage page(clients_, watches_, question.from, answer);
    while (const auto* client = page.next()) {
        page.count(tenant->grants.size() / kGrantsPerItem);
        const auto permissions = granted_to(*tenant, client->identities);
        if (permissions == 0) continue;
        const bool counts =
            !followed_by(*client) && (permissions & wire::kWrite) != 0 && !znode::is_operator(client->identities);
        if (counts && client->id != asker && !page.continues(*client)) ++answer.usage.sessions;
        answer.usage.watches += page.watches_of(*client, tenant->subtree).inside;
    }
    return answer;
}

TenantAnswer TenantQueries::check(const TenantQuestion& question, znode::Identities caller) const {
    const auto& tenants = state().tenants;
    if (auto why = znode::why_record_is_refused(tenants, question.name, question.text); !why.empty())
        return refused_question(ErrorCode::kBadArguments, std::move(why));
    if (auto why = tenants.empty() ? core_.pipeline.why_no_tenants() : ""; !why.empty())
        return refused_question(ErrorCode::kUnimplemented, std::move(why));
    const auto tenant = znode::parse_tenant(question.name, question.text).tenant;
    return {.server = server_for(caller),
            .tenants = {tenant_view(tenant, state().tree, caller)},
            .warnings = warnings_of(tenant, state(), core_.options)};
}

TenantAnswer TenantQueries::shut_out(const TenantQuestion& question) const {
    constexpr std::size_t kIdentitiesNamed = 4;
    constexpr std::size_t kItemsPerClient = 16;
    const auto [wanted, fault] = znode::parse_tenant(question.name, question.text);
    if (fault) return refused_question(ErrorCode::kBadArguments, *fault);
    const auto& tree = state().tree;
    const auto* former = state().tenants.covering(wanted.subtree);
    const bool has_ephemerals = tree.sums_at(wanted.subtree).ephemerals != 0;
    const auto ago = [&](std::optional<Instant> time) { return time ? (core_.now.monotonic - *time).count() : -1; };

    TenantAnswer answer;
    ClientPage page(clients_, watches_, question.from, answer);
    while (const auto* client = page.next()) {
        page.count((wanted.grants.size() + (former ? former->grants.size() : 0)) / kGrantsPerItem);
        const auto keeps = granted_to(wanted, client->identities);
        const auto has = former ? granted_to(*former, client->identities) : znode::kGrantWrite;
        if ((has & ~keeps) == 0) continue;
        const auto use = client->used.in(wanted.subtree);
        const auto ephemerals = has_ephemerals ? ephemerals_in(tree, client->session, wanted.subtree) : 0;
        if (has_ephemerals) page.count(tree.ephemeral_count_of(client->session));
        const bool writes = use.written || ephemerals != 0;
        if (!former && keeps != 0 && !writes) continue;
        const auto watched = page.watches_of(*client, wanted.subtree);
        const auto watches = watched.inside + watched.from_above;
        if (!writes && !use.read && watches == 0) continue;
        page.count(kItemsPerClient);
        answer.clients.push_back({.session = client->session,
                                  .address = host_port_text(client->status.address, client->status.port),
                                  .identities = client->identity_names(kIdentitiesNamed),
                                  .keeps = keeps,
                                  .ephemerals = ephemerals,
                                  .watches = watches,
                                  .read_ms_ago = ago(use.read),
                                  .written_ms_ago = ago(use.written),
                                  .is_certain = use.is_certain || ephemerals != 0 || watches != 0});
    }
    return answer;
}

TenantAnswer TenantQueries::access(const TenantQuestion& question, znode::Identities caller) const {
    constexpr std::size_t kIdentitiesMax = 16;
    const auto& path = question.text;
    if (!znode::valid_path(path))
        return refused_question(ErrorCode::kBadArguments, "'" + printable(path) + "' is not a path");
    if (!std::has_single_bit(static_cast<std::uint32_t>(question.permission)) ||
        (question.permission & wire::kAllPermissions) == 0 || question.identities.size() > kIdentitiesMax)
        return refused_question(ErrorCode::kBadArguments, "ask about one operation, and 16 identities at most");
    const auto standing = state().tenants.standing_at(path, caller);
    const bool manages = standing.place == znode::Standing::Place::kSubtree && standing.allows(wire::kAdmin);
    if (!question.identities.empty() && !manages && !znode::is_operator(caller))
        return refused_question(ErrorCode::kNoAuth,
                                "only operators may ask about others, and a tenant's managers within its subtree");
    std::vector<wire::Id> others;
    for (const auto& text : question.identities) {
        const auto identity = identity_named(text, state(), path);
        if (!identity)
            return refused_question(ErrorCode::kBadArguments,
                                    "an identity is x509:SUBJECT, sasl:USER, digest:USER, ip:ADDRESS, token:NAME or "
                                    "world:anyone");
        others.push_back(*identity);
        if (names_super_user(*identity, core_.options.authentication)) others.push_back({"super", ""});
    }
    auto [allowed, rule] = znode::decide_access(state(), core_.options.prepare.check_acls,
                                                others.empty() ? caller : znode::Identities(others),
                                                static_cast<wire::Permission>(question.permission), path);
    return {.why = std::move(rule), .allowed = allowed};
}

}  // namespace zabd::core
