#include "core/inspect/inspect.hpp"

#include "base/assert.hpp"
#include "core/core_impl.hpp"
#include "core/inspect/tree_walk.hpp"
#include "znode/acl_rules.hpp"
#include "znode/credential_changes.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {
namespace {

SessionView view_of(const Pipeline& pipeline, const Clients& clients, SessionId id, Millis timeout) {
    SessionView view{.id = id, .timeout = timeout};
    view.ephemerals = pipeline.machine().state().tree.ephemeral_count_of(id);
    const auto connection = clients.connections().connection_of(id);
    if (connection == ConnectionId::kNone) return view;
    view.connection = connection;
    view.watches = clients.watch_table().count_of(connection);
    return view;
}

ConnectionStatus status_of(const Client& client) {
    auto status = client.status;
    status.queued = client.queued();
    constexpr std::size_t kIdentitiesMax = 16;
    status.identities = client.identity_names(kIdentitiesMax);
    return status;
}

}  // namespace

// --- nodes -----------------------------------------------------------------------------------------------------------

bool Inspector::forbids(std::string_view path, std::int32_t permissions, znode::Identities identities) const {
    const auto context = WalkContext::of(core_.pipeline_, core_.options_, identities);
    if (!is_admitted(context, path, permissions)) return true;
    const auto* node = context.state.tree.find(path);
    return node != nullptr && !has_permission(context, *node, permissions);
}

const znode::Tenants& Inspector::tenants() const { return core_.pipeline_.machine().state().tenants; }

wire::TenantAnswer Inspector::answer(const wire::TenantQuestion& question, znode::Identities identities) const {
    return core_.clients_.tenant_queries().answer(question, identities);
}

znode::AccessDecision Inspector::decide_access(std::string_view path, wire::Permission wanted,
                                               znode::Identities identities) const {
    const auto& state = core_.pipeline_.machine().state();
    return znode::decide_access(state, core_.options_.prepare.check_acls, identities, wanted, path);
}

NodeAnswer Inspector::node(std::string_view path, znode::Identities identities) const {
    return find_node(WalkContext::of(core_.pipeline_, core_.options_, identities), path);
}

WalkAnswer Inspector::walk(const WalkQuery& query, znode::Identities identities) const {
    return core::walk(WalkContext::of(core_.pipeline_, core_.options_, identities), query);
}

std::string Inspector::shown_path(std::string_view path, znode::Identities identities) const {
    return core::shown_path(WalkContext::of(core_.pipeline_, core_.options_, identities), path);
}

std::string Inspector::public_path(std::string_view path, bool admits_anonymous) const {
    const bool may_list = admits_anonymous && is_consistent() && residence() == Residence::kInMemory;
    return may_list && tenants().standing_at(path, znode::Identities()).allows() ? shown_path(path, {})
                                                                                 : std::string(kHiddenRest);
}

NamedNodes<znode::Ephemerals::Key> Inspector::ephemerals_named(NameTest test, znode::Ephemerals::Key from,
                                                               std::size_t max, znode::Identities identities) const {
    return core::ephemerals_named(WalkContext::of(core_.pipeline_, core_.options_, identities), test, from, max);
}

NamedNodes<znode::Slot> Inspector::parents_of_named(NameTest test, znode::Slot from, std::size_t max,
                                                    znode::Identities identities) const {
    return core::parents_of_named(WalkContext::of(core_.pipeline_, core_.options_, identities), test, from, max);
}

std::optional<WallTime> Inspector::first_in_line_since(std::string_view path) const {
    const auto& tree = core_.pipeline_.machine().state().tree;
    const auto* node = tree.find(path);
    return node ? core_.first_in_line_.since(*node, tree) : std::nullopt;
}

PathLoads Inspector::path_loads() const { return core_.clients_.loads().paths(); }

NamespaceLoads Inspector::namespace_loads(bool admits_anonymous) const {
    constexpr std::string_view kAnyChild = "/zookeeper";
    const bool named = public_path(kAnyChild, admits_anonymous) != kHiddenRest;
    return core_.clients_.loads().namespaces().all(named);
}

std::array<PeriodLoads, 2> Inspector::client_loads() const { return core_.clients_.loads().periods(); }

std::vector<DigestSample> Inspector::digests() const {
    const auto& digests = core_.pipeline_.machine().digests().samples();
    return {digests.begin(), digests.end()};
}

// --- sessions --------------------------------------------------------------------------------------------------------

SessionsAnswer Inspector::sessions_page(SessionId from, std::size_t max) const {
    const auto& all = core_.sessions_.table().all();
    SessionsAnswer answer{.total = all.size()};
    auto session = all.lower_bound(from);
    for (; session != all.end() && answer.sessions.size() < max; ++session)
        answer.sessions.push_back(view_of(core_.pipeline_, core_.clients_, session->first, session->second));
    if (session != all.end()) answer.next = session->first;
    return answer;
}

std::optional<SessionView> Inspector::session(SessionId id) const {
    const auto& all = core_.sessions_.table().all();
    const auto found = all.find(id);
    if (found == all.end()) return std::nullopt;
    return view_of(core_.pipeline_, core_.clients_, id, found->second);
}

std::vector<std::string> Inspector::ephemerals_of(SessionId id, std::size_t max) const {
    return core_.pipeline_.machine().state().tree.ephemerals_of(id, max);
}

wire::Password Inspector::password_of(SessionId id) const {
    return core_.clients_.handshakes().passwords().password_of(id);
}

SessionsStatus Inspector::sessions() const {
    SessionsStatus status;
    for (const auto& [deadline, sessions] : core_.sessions_.expiry().buckets()) {
        const auto wall_ms = static_cast<std::int64_t>(core_.now_.wall) + (deadline - core_.sessions_.clock()).count();
        status.by_expiry_ms[wall_ms].assign(sessions.begin(), sessions.end());
    }
    status.with_ephemerals = core_.pipeline_.machine().state().tree.ephemerals().usages().sessions();
    return status;
}

std::optional<znode::Ephemerals::Key> Inspector::list_ephemerals(znode::Ephemerals::Key from, std::size_t max,
                                                                 SessionPaths& list, std::size_t bytes_max) const {
    ZABD_ASSERT(is_consistent());
    const auto& tree = core_.pipeline_.machine().state().tree;
    const auto& slots = tree.ephemerals().slots();
    auto entry = slots.lower_bound(from);
    for (std::size_t bytes = 0; entry != slots.end() && max != 0 && bytes < bytes_max; ++entry, --max)
        bytes += list.emplace_back(entry->first.first, tree.path_of(tree.at(entry->second))).second.size();
    return entry == slots.end() ? std::nullopt : std::optional(entry->first);
}

std::optional<Inspector::KnownCredentials> Inspector::credentials() const {
    if (residence() != Residence::kInMemory) return std::nullopt;
    return KnownCredentials{core_.pipeline_.machine().state().credentials.table(), core_.pipeline_.file_tokens(),
                            core_.clients_.credentials().are_current()};
}

const CredentialUses& Inspector::credential_uses() const { return core_.clients_.credentials().uses(); }

std::string Inspector::why_refused(std::span<const znode::Credential> records) const {
    const auto& pipeline = core_.pipeline_;
    znode::CredentialChanges changes(pipeline.machine().state().credentials, pipeline.file_tokens(), core_.now_.wall);
    for (const auto& record : records)
        if (auto why = changes.check(record.fingerprint, znode::text_of(record)); !why.empty()) return why;
    return {};
}

znode::LimitRules Inspector::limit_rules() const { return core_.clients_.limit_rules(); }

// --- connections -----------------------------------------------------------------------------------------------------

std::optional<ClientImage> Inspector::image_of(ConnectionId id) const { return core_.clients_.image_of(id); }

Inspector::ClientBrief Inspector::brief_of(ConnectionId connection) const {
    const auto& clients = core_.clients_.connections().all();
    const auto found = clients.find(connection);
    if (found == clients.end()) return {};
    const auto& client = found->second;
    return {client.session, {client.status.last_xid, client.status.last_op}, client.expects_keeper};
}

std::optional<ConnectionStatus> Inspector::connection(ConnectionId id) const {
    const auto& clients = core_.clients_.connections().all();
    const auto found = clients.find(id);
    return found == clients.end() ? std::nullopt : std::optional(status_of(found->second));
}

znode::Identities Inspector::identities_of(ConnectionId id) const {
    const auto& clients = core_.clients_.connections().all();
    const auto found = clients.find(id);
    return found == clients.end() ? znode::Identities() : found->second.identities;
}

std::vector<ConnectionStatus> Inspector::connections_page(ConnectionId from, std::size_t max) const {
    const auto& clients = core_.clients_.connections().all();
    std::vector<ConnectionId> ids;
    for (const auto& [id, client] : clients)
        if (id >= from && !client.lookup) ids.push_back(id);
    const auto wanted = std::min(ids.size(), max);
    std::ranges::partial_sort(ids, ids.begin() + static_cast<std::ptrdiff_t>(wanted));
    std::vector<ConnectionStatus> page;
    page.reserve(wanted);
    for (std::size_t i = 0; i < wanted; ++i) page.push_back(status_of(clients.at(ids[i])));
    return page;
}

std::vector<ConnectionStatus> Inspector::connections() const {
    return connections_page(ConnectionId::kNone, core_.clients_.connections().all().size());
}

std::vector<zab::LearnerStatus> Inspector::learners() const { return core_.pipeline_.zab().learners(); }

// --- watches ---------------------------------------------------------------------------------------------------------

WatchesAnswer Inspector::watches_page(WatchCursor from, std::size_t max, std::size_t bytes_max) const {
    const auto& clients = core_.clients_;
    const auto& watches = clients.watch_table();
    WatchesAnswer answer{.total = watches.count()};
    // The first so many connections that watch at all: each has at least one watch.
    std::vector<ConnectionId> watching;
    for (const auto& [id, client] : clients.connections().all())
        if (id >= from.connection && watches.count_of(id) != 0) watching.push_back(id);
    const auto wanted = std::min(watching.size(), max + 1);
    std::ranges::partial_sort(watching, watching.begin() + static_cast<std::ptrdiff_t>(wanted));
    watching.resize(wanted);
    std::size_t bytes = 0;
    for (const auto id : watching) {
        const auto session = clients.connections().session_of(id);
        for (auto offset = id == from.connection ? from.offset : 0; offset < watches.count_of(id); ++offset) {
            if (answer.watches.size() == max || bytes >= bytes_max) {
                answer.next = WatchCursor{id, offset};
                return answer;
            }
            watches.for_each_of(id, offset, 1, [&](std::string_view path, const auto& kinds) {
                answer.watches.push_back({std::string(path), session, id, kinds});
                bytes += path.size();
            });
        }
    }
    return answer;
}

std::optional<std::size_t> Inspector::list_watches_by_path(std::size_t from, std::size_t max,
                                                           PathSessions& list) const {
    const auto& clients = core_.clients_;
    const char* listed = nullptr;  // the last path. Comparing its text for each watcher could take long
    const auto next =
        clients.watch_table().for_each_data_watch(from, max, [&](std::string_view path, ConnectionId watcher) {
            const auto session = clients.connections().session_of(watcher);
            if (session == SessionId::kNone) return;
            if (std::exchange(listed, path.data()) != path.data()) list.emplace_back().first = path;
            list.back().second.push_back(session);
        });
    return next == 0 ? std::nullopt : std::optional(next);
}

znode::Watches::DataCounts Inspector::watch_counts() const { return core_.clients_.watch_table().data_counts(); }

}  // namespace zabd::core
