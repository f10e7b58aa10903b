// /api/v1/sessions and /api/v1/connections: lists clients, closes their sessions, and serves sessions over HTTP.

#include "admin/api/shown_sessions.hpp"
#include "admin/ask.hpp"
#include "admin/auth/tenant_grants.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/client_info.hpp"
#include "admin/read_gate.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "admin/team_turns.hpp"
#include "base/host_port.hpp"
#include "base/number.hpp"
#include "base/text.hpp"
#include "base/time.hpp"
#include "client/options.hpp"
#include "server/system/process.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <limits>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

constexpr std::size_t kSessionsSearchedMax = 20'000;  // sessions scanned per page of a filtered list

json session_json(const core::SessionView& session, const ClientInfo* client) {
    json object{{"id", hex(session.id)},
                {"timeout_ms", session.timeout.count()},
                {"connected", client != nullptr},
                {"ephemerals", session.ephemerals}};
    put_client(object, client);
    for (const auto* name : {"established_ms", "last_zxid", "last_activity_ms"}) object[name] = nullptr;
    for (const auto* name : {"watches", "received", "sent", "outstanding"}) object[name] = 0;
    if (!client) return object;
    object["established_ms"] = std::to_underlying(client->established);
    if (client->zxid_last != kZxidUnknown) object["last_zxid"] = hex(client->zxid_last);
    if (client->silent_ms >= 0) object["last_activity_ms"] = client->silent_ms;
    object["watches"] = client->watches;
    object["received"] = client->received;
    object["sent"] = client->sent;
    object["outstanding"] = client->outstanding;
    return object;
}

/// What a request may know of sessions.
struct SessionScreen {
    std::vector<ServerId> servers;
    std::optional<ShownSessions> shown{};  // nullopt: everything
    bool hides_sessions = false;           // those that are not in `shown`

    [[nodiscard]] const ShownSession* find(SessionId id) const {
        return shown && shown->sessions.contains(id) ? &shown->sessions.at(id) : nullptr;
    }

    [[nodiscard]] core::SessionsAnswer page(const core::Inspector& member, SessionId from, std::size_t max) const {
        if (!hides_sessions) return member.sessions_page(from, max);
        core::SessionsAnswer answer{.total = shown->sessions.size()};
        auto next = shown->sessions.lower_bound(from);
        for (; next != shown->sessions.end() && answer.sessions.size() < max; ++next)
            if (const auto session = member.session(next->first)) answer.sessions.push_back(*session);
        if (next != shown->sessions.end()) answer.next = next->first;
        return answer;
    }

    [[nodiscard]] json json_of(const core::SessionView& session, const ClientInfo* client) const {
        auto object = session_json(session, client);
        if (!shown) return object;
        const auto* counted = find(session.id);
        object["ephemerals"] = counted ? counted->ephemerals : 0;
        object["watches"] = counted ? counted->watches : 0;
        return object;
    }
};

/// Only a session's member knows whether it is a team's, so an application asks all members by default.
asio::awaitable<SessionScreen> screen_for(Services& services, TeamTurns& turns, const Call& call,
                                          const TenantGrants& grants, SessionId only) {
    const bool is_team = call.caller.role == AccessRole::kApplication;
    SessionScreen screen{services.members.select(call.request.parameter("servers").value_or(is_team ? "all" : "this"))};
    if (call.caller.role == AccessRole::kOperator || !grants.has_tenants()) co_return screen;

    http::Permit turn;
    if (is_team) turn = co_await turns.take(call);
    screen.shown = co_await find_shown_sessions(services, call.caller, screen.servers, only);
    screen.hides_sessions = is_team;
    std::erase_if(screen.servers, [&](ServerId server) { return screen.shown->missing.contains(server); });
    co_return screen;
}

json connection_json(const core::ConnectionStatus& connection) {
    const auto& traffic = connection.traffic;
    json object{{"id", static_cast<std::uint64_t>(connection.connection)},
                {"address", host_port_text(connection.address, connection.port)},
                {"identities", connection.identities},
                {"session", nullptr},
                {"queued", connection.queued},
                {"received", traffic.received},
                {"sent", traffic.sent},
                {"latency_avg_ms", nullptr},
                {"latency_max_ms", traffic.latency_ms_max},
                {"last_operation", nullptr},
                {"established_ms", static_cast<std::int64_t>(connection.established)}};
    if (connection.session != SessionId::kNone) object["session"] = hex(connection.session);
    if (traffic.requests != 0)
        object["latency_avg_ms"] = static_cast<double>(traffic.latency_ms_sum) / static_cast<double>(traffic.requests);
    if (connection.last_op != wire::OpCode::kNotification) object["last_operation"] = wire::name_of(connection.last_op);
    return object;
}

// --- lists -----------------------------------------------------------------------------------------------------------

struct Page {
    std::size_t limit = 0;
    std::optional<std::uint64_t> from;  // first id of the page; nullopt: the first page
};

Page page_of(Parameters& parameters) {
    Page page;
    page.limit = static_cast<std::size_t>(parameters.number("limit", 1, kPageMax).value_or(kPageDefault));
    if (const auto cursor = parameters.text("cursor")) {
        page.from = parse_hex(*cursor);
        if (!page.from) throw BadRequest{kBadCursor};
    }
    return page;
}

/// Whether its id, address or one of its identities contains the text, in upper or lower case.
bool session_matches(SessionId id, const ClientInfo* client, std::string_view wanted) {
    const auto has = [lower = lowered(wanted)](std::string_view text) { return lowered(text).contains(lower); };
    return wanted.empty() || has(hex(id)) ||
           (client && (has(client->address) || std::ranges::any_of(client->identities, has)));
}

asio::awaitable<http::Response> get_sessions(Services& services, TeamTurns& turns, Call call) {
    const auto grants = co_await reading_grants_of(services.queries, call.caller);
    Parameters parameters(call.request);
    const auto page = page_of(parameters);
    const auto match = parameters.text("match").value_or("");
    static_cast<void>(parameters.text("servers"));
    parameters.finish();
    auto screen = co_await screen_for(services, turns, call, grants, SessionId::kNone);
    auto& servers = screen.servers;

    json body{{"sessions", json::array()}};
    auto& listed = body["sessions"];
    auto missing = screen.shown ? screen.shown->missing : MissingMembers();
    auto next = SessionId{page.from ? static_cast<std::int64_t>(*page.from) : INT64_MIN};
    const auto per_query = match.empty() ? page.limit : std::size_t{kPageMax};
    std::size_t searched = 0;
    do {
        auto query = [&screen, next, per_query](server::QueryContext& context) {
            return screen.page(context.core().inspect(), next, per_query);
        };
        const auto slice = co_await ask(services.queries, std::move(query));
        ClientsRequest request;
        for (const auto& session : slice.sessions) request.sessions.push_back(session.id);
        auto found = co_await find_clients(services.members, servers, request);
        std::erase_if(servers, [&](ServerId server) { return found.missing.contains(server); });
        missing.merge(found.missing);
        body["total"] = slice.total;
        searched += slice.sessions.size();
        next = slice.next;
        for (const auto& session : slice.sessions) {
            const auto* client = found.find(session.id);
            if (!session_matches(session.id, client, match)) continue;
            if (listed.size() == page.limit) {
                next = session.id;
                break;
            }
            listed.push_back(screen.json_of(session, client));
        }
    } while (next != SessionId::kNone && listed.size() < page.limit && searched < kSessionsSearchedMax);
    body["next"] = next == SessionId::kNone ? json() : json(hex(next));
    put_missing(body, missing);
    co_return json_reply(body);
}

asio::awaitable<http::Response> get_connections(Services& services, Call call) {
    Parameters parameters(call.request);
    const auto page = page_of(parameters);
    parameters.finish();
    struct Answer {
        std::vector<core::ConnectionStatus> connections;
        std::size_t total = 0;
    };
    auto query = [from = ConnectionId{page.from.value_or(0)}, max = page.limit + 1](server::QueryContext& context) {
        const auto& core = context.core();
        return Answer{core.inspect().connections_page(from, max), core.inspect().status().connections};
    };
    const auto answer = co_await ask(services.queries, std::move(query));
    json body{{"total", answer.total}, {"connections", json::array()}, {"next", nullptr}};
    for (const auto& connection : answer.connections) {
        if (body["connections"].size() == page.limit) {
            body["next"] = hex(static_cast<std::uint64_t>(connection.connection));
            break;
        }
        body["connections"].push_back(connection_json(connection));
    }
    co_return json_reply(body);
}

// --- one session -----------------------------------------------------------------------------------------------------

http::Response no_session(std::string_view id) {
    return error_reply(404, "NotFound", fmt::format("there is no session {}", id));
}

std::optional<SessionId> session_in(const Call& call) {
    const auto id = parse_hex(call.rest);
    if (!id || *id == 0) return std::nullopt;
    return SessionId{static_cast<std::int64_t>(*id)};
}

asio::awaitable<http::Response> show_session(Services& services, TeamTurns& turns, Call call) {
    const auto grants = co_await reading_grants_of(services.queries, call.caller);
    Parameters parameters(call.request);
    static_cast<void>(parameters.text("servers"));
    parameters.finish();
    const auto id = session_in(call);
    if (!id) co_return no_session(call.rest);
    const auto screen = co_await screen_for(services, turns, call, grants, *id);
    if (screen.hides_sessions && !screen.find(*id)) co_return no_session(call.rest);

    const ClientsRequest request{
        .sessions = {*id}, .with_watches = !screen.shown, .visibility = PathVisibility::of(call.caller)};
    auto lists = screen.find(*id) ? *screen.find(*id) : ShownSession();
    auto query = [&, id = *id](server::QueryContext& context) {
        const auto& core = context.core();
        for (auto& path : core.inspect().ephemerals_of(id, screen.shown ? 0 : kSessionPathsMax))
            if (request.visibility.redact(core, path)) lists.ephemeral_paths.push_back(std::move(path));
        return core.inspect().session(id);
    };
    const auto session = co_await ask(services.queries, std::move(query));
    if (!session) co_return no_session(call.rest);
    const auto found = co_await find_clients(services.members, screen.servers, request);
    const auto* client = found.find(*id);
    if (client && !screen.shown) lists.watch_list = client->watch_list;

    auto body = screen.json_of(*session, client);
    body["ephemerals_paths"] = lists.ephemeral_paths;
    body["watches_list"] = json::array();
    for (const auto& [path, kinds] : lists.watch_list)
        body["watches_list"].push_back({{"path", path}, {"kinds", kinds}});
    if (screen.shown) put_missing(body, screen.shown->missing);
    put_missing(body, found.missing);
    co_return json_reply(body);
}

asio::awaitable<http::Response> close_session(Services& services, Call call) {
    Parameters(call.request).finish();
    const auto id = session_in(call);
    if (!id) co_return no_session(call.rest);
    co_await services.gate.confirm();  // it may just have been opened at another member
    auto query = [id = *id](server::QueryContext& context) {
        const auto inspector = context.core().inspect();
        const auto session = inspector.session(id);
        if (!session) return std::optional<SessionSecret>();
        return std::optional(SessionSecret{{.id = id, .password = inspector.password_of(id)}, session->timeout});
    };
    const auto secret = co_await ask(services.queries, std::move(query));
    if (!secret) co_return no_session(call.rest);
    co_await services.sessions.close(call, *secret);  // it may just have expired, which is as good
    co_return json_reply({{"id", hex(*id)}});
}

// --- HTTP sessions ---------------------------------------------------------------------------------------------------
// POST /api/v1/sessions, sessions/renew and sessions/close: a caller opens, renews and closes its own session.

/// A key rotation changes the secret, so each renewal returns it.
http::Response secret_reply(const SessionSecret& secret, unsigned status) {
    return json_reply(
        {{"id", hex(secret.session.id)}, {"timeout_ms", secret.timeout.count()}, {"secret", secret.text()}}, status);
}

asio::awaitable<http::Response> open_owned(Services& services, Call call) {
    Parameters(call.request).finish();
    auto body = Body::or_empty(call.request.body);
    const auto timeout_ms = body.number("timeout_ms", 1, std::numeric_limits<std::int32_t>::max());
    body.finish();
    const auto timeout = timeout_ms ? client::Millis(*timeout_ms) : client::Options().session_timeout;
    const auto secret = co_await services.sessions.open(call, timeout);
    co_return secret_reply(secret, 201);
}

asio::awaitable<http::Response> renew_owned(Services& services, Call call) {
    Parameters(call.request).finish();
    Body::or_empty(call.request.body).finish();
    const auto secret = co_await services.sessions.renew(call);
    co_return secret_reply(secret, 200);
}

asio::awaitable<http::Response> close_owned(Services& services, Call call) {
    Parameters(call.request).finish();
    Body::or_empty(call.request.body).finish();
    const auto secret = require_session(call.request);
    const bool closed = co_await services.sessions.close(call, secret);
    const json answer{{"id", hex(secret.session.id)}};
    co_return closed ? json_reply(answer) : session_ended_reply();
}

}  // namespace

void add_session_routes(Router& router, Services& services) {
    const auto with = [&services](auto handler) {
        return [&services, handler](Call call) { return handler(services, std::move(call)); };
    };
    const auto in_turns = [&services,
                           turns = std::make_shared<TeamTurns>(TeamTurns::Lines::kOnePerCaller)](auto handler) {
        return [&services, turns, handler](Call call) { return handler(services, *turns, std::move(call)); };
    };
    serve_clients(services.members, services.queries);
    serve_shown_sessions(services);
    router.add_list(kPageWorkBytes, reading_state({"GET", "/api/v1/sessions", kReadsNodes, in_turns(get_sessions)}));
    router.add_list(kPageWorkBytes, reading_state({"GET", "/api/v1/sessions/*", kReadsNodes, in_turns(show_session)}));
    router.add({"DELETE", "/api/v1/sessions/*", AccessRole::kOperator, with(close_session)});
    router.add_list(kPageWorkBytes, {"GET", "/api/v1/connections", AccessRole::kReader, with(get_connections)});
    router.add({"POST", "/api/v1/sessions", kWritesNodes, std::bind_front(open_owned, std::ref(services))});
    router.add({"POST", "/api/v1/sessions/renew", kWritesNodes, std::bind_front(renew_owned, std::ref(services))});
    router.add({"POST", "/api/v1/sessions/close", kWritesNodes, std::bind_front(close_owned, std::ref(services))});
}

}  // namespace zabd::admin
