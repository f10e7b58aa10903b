#include "admin/api/shown_sessions.hpp"

#include "admin/ask.hpp"
#include "znode/tenants.hpp"

#include <algorithm>

namespace zabd::admin {
namespace {

constexpr std::size_t kScreenedPerQuery = 500;
constexpr std::size_t kScreenedBytesPerQuery = 256 << 10;

struct ShownClient {
    SessionId session = SessionId::kNone;
    std::int64_t watches = 0;
    std::vector<WatchInfo> watch_list{};
    static void fields(auto& self, auto&& visit) { visit(self.session, self.watches, self.watch_list); }
};
using ShownClients = std::map<SessionId, ShownClient>;

struct ShownClientsRequest {
    static constexpr Topic kTopic = Topic::kShownClients;
    using Answer = std::vector<ShownClient>;

    std::vector<wire::Id> identities;
    bool own_tenants_only = false;
    SessionId only = SessionId::kNone;
    static void fields(auto& self, auto&& visit) { visit(self.identities, self.own_tenants_only, self.only); }

    [[nodiscard]] bool is_for(SessionId session) const { return only == SessionId::kNone || session == only; }
    [[nodiscard]] bool shows(const core::Inspector& member, std::string_view path) const {
        const auto standing = member.tenants().standing_at(path, identities);
        return standing.allows() && (!own_tenants_only || standing.place == znode::Standing::Place::kSubtree);
    }
};

bool is_teammate(const znode::Tenants& tenants, znode::Permissions& caller, znode::Identities other) {
    if (znode::is_operator(other)) return false;  // every grant would match
    const auto is_of_other = [&](const wire::Acl& grant) {
        const bool for_many = grant.id.scheme == "world" || grant.id.scheme == "ip";
        return znode::allowed({grant}, for_many ? wire::kWrite : wire::kRead, other);
    };
    return std::ranges::any_of(tenants.admitting(other), [&](const znode::Tenant* tenant) {
        return znode::granted(*tenant, caller) != 0 && std::ranges::any_of(tenant->grants, is_of_other);
    });
}

// Each of the next three takes one slice, and returns where the next one begins.

std::optional<core::WatchCursor> add_shown_watches(const core::Inspector& member, const ShownClientsRequest& request,
                                                   core::WatchCursor from, ShownClients& found) {
    const bool of_one = request.only != SessionId::kNone;
    if (of_one) {
        const auto session = member.session(request.only);
        if (!session || !session->connection) return std::nullopt;
        if (from.connection == ConnectionId::kNone) from.connection = *session->connection;
    }
    const auto page = member.watches_page(from, kScreenedPerQuery, kScreenedBytesPerQuery);
    for (const auto& watch : page.watches) {
        if (watch.session == SessionId::kNone || !request.is_for(watch.session) || !request.shows(member, watch.path))
            continue;
        auto& client = found[watch.session];
        ++client.watches;
        if (of_one && client.watch_list.size() < kSessionPathsMax)
            client.watch_list.push_back({member.shown_path(watch.path, request.identities), kinds_of(watch)});
    }
    return of_one && page.next && page.next->connection != from.connection ? std::nullopt : page.next;
}

std::optional<SessionId> add_teammates(const core::Inspector& member, const ShownClientsRequest& request,
                                       SessionId from, ShownClients& found) {
    const bool of_one = request.only != SessionId::kNone;
    const auto page = of_one ? member.sessions_page(request.only, 1) : member.sessions_page(from, kScreenedPerQuery);
    znode::Permissions caller(request.identities);
    for (const auto& session : page.sessions) {
        if (request.is_for(session.id) && session.connection &&
            is_teammate(member.tenants(), caller, member.identities_of(*session.connection)))
            found.try_emplace(session.id);
    }
    return of_one || page.next == SessionId::kNone ? std::nullopt : std::optional(page.next);
}

std::optional<znode::Ephemerals::Key> add_shown_ephemerals(const core::Inspector& member,
                                                           const ShownClientsRequest& request,
                                                           znode::Ephemerals::Key from, ShownSessions& found) {
    core::SessionPaths slice;
    const auto next = member.list_ephemerals(from, kScreenedPerQuery, slice, kScreenedBytesPerQuery);
    for (const auto& [owner, path] : slice) {
        if (!request.is_for(owner) || !request.shows(member, path)) continue;
        auto& session = found.sessions[owner];
        if (++session.ephemerals <= kSessionPathsMax && request.only != SessionId::kNone)
            session.ephemeral_paths.push_back(member.shown_path(path, request.identities));
    }
    return next && request.is_for(next->first) ? next : std::nullopt;
}

/// With `add` as a function pointer in the coroutine's frame, g++ 14 crashes.
template <auto add, class Cursor, class Found>
boost::asio::awaitable<void> add_in_slices(server::Queries& queries, const ShownClientsRequest& request, Cursor first,
                                           Found& found) {
    std::optional next = first;
    const auto slice = [&](server::QueryContext& context) {
        next = add(context.core().inspect(), request, *next, found);
    };
    while (next) co_await run_on_core(queries, slice);
}

boost::asio::awaitable<ShownClientsRequest::Answer> answer_shown_clients(server::Queries& queries,
                                                                         ShownClientsRequest request) {
    ShownClients found;
    const core::WatchCursor first_watch;
    co_await add_in_slices<add_shown_watches>(queries, request, first_watch, found);
    if (request.own_tenants_only) co_await add_in_slices<add_teammates>(queries, request, SessionId{INT64_MIN}, found);

    ShownClientsRequest::Answer answer;
    answer.reserve(found.size());
    for (auto& [session, client] : found) answer.emplace_back(std::move(client)).session = session;
    co_return answer;
}

}  // namespace

boost::asio::awaitable<ShownSessions> find_shown_sessions(Services& services, const Caller& caller,
                                                          std::vector<ServerId> servers, SessionId only) {
    const ShownClientsRequest request{caller.identities, caller.role == AccessRole::kApplication, only};
    auto gathered = co_await services.members.ask(std::move(servers), request);
    ShownSessions found{{}, std::move(gathered.missing)};
    for (auto& [server, clients] : gathered.answers) {
        for (auto& client : clients) {
            auto& session = found.sessions[client.session];
            if (client.watches <= session.watches) continue;  // a member may still have its former connection
            session.watches = client.watches;
            session.watch_list = std::move(client.watch_list);
        }
    }
    const auto first = only == SessionId::kNone ? core::kFirstEphemeral : znode::Ephemerals::Key{only, NodeId{}};
    co_await add_in_slices<add_shown_ephemerals>(services.queries, request, first, found);
    co_return found;
}

void serve_shown_sessions(Services& services) {
    services.members.serve<ShownClientsRequest>([&services](ShownClientsRequest request) {
        return answer_shown_clients(services.queries, std::move(request));
    });
}

}  // namespace zabd::admin
