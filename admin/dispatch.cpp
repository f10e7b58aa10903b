#include "admin/dispatch.hpp"

#include "admin/auth/caller_credentials.hpp"
#include "admin/auth/tenant_grants.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/preconditions.hpp"
#include "admin/read_gate.hpp"
#include "admin/reply.hpp"
#include "base/time.hpp"
#include "client/as_value.hpp"
#include "config/key_values.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;

// The admin UI sets its own values; API responses are never rendered.
constexpr std::pair<std::string_view, std::string_view> kCommonHeaders[] = {
    {"Cache-Control", "no-store"},
    {"X-Content-Type-Options", "nosniff"},
    {"X-Frame-Options", "DENY"},
    {"Referrer-Policy", "no-referrer"},
    {"Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'"},
};

http::Response no_such_route(const std::vector<std::string>& allowed) {
    if (allowed.empty()) return error_reply(404, "NotFound", "unknown path");
    auto response = error_reply(405, "MethodNotAllowed", "the path does not support this method; see the Allow header");
    response.headers.emplace_back("Allow", fmt::format("{}", fmt::join(allowed, ", ")));
    return response;
}

asio::awaitable<http::Response> refuse(Refused refused) {
    if (refused.delay.count() > 0) {
        asio::steady_timer timer{co_await asio::this_coro::executor, refused.delay};
        co_await timer.async_wait(kAsValue);
    }
    co_return std::move(refused.response);
}

/// Memory holds up to four copies of a body: raw, parsed, decoded, and as a request to the core.
asio::awaitable<void> receive_body(const Route& route, http::Request& request) {
    constexpr std::size_t kValuesBytes = 8 << 10;  // of a usual JSON body, besides its text
    constexpr std::size_t kCopies = 4;
    co_await request.memory->reserve(kCopies * request.body_bytes + kValuesBytes);
    co_await request.read_body(kCopies);
    const bool is_json = route.file_bytes_max == 0 && !route.accepts_any_type;
    request.memory->use(request.body.size() + (is_json ? parsed_bytes(request.body) : 0));
    request.memory->trim((kCopies - 1) * request.body.size());  // a request for a lock keeps this while it waits
}

/// To ignore a condition would do what the caller has ruled out. Caches may send If-None-Match with any read, though.
void refuse_unknown_conditions(const Route& route, const http::Request& request) {
    const auto refuse_header = [&](std::string_view name) {
        if (request.headers.contains(name))
            throw BadRequest{fmt::format("this route does not support the header {}", name)};
    };
    if (!route.takes_conditions) refuse_header("if-match");
    if (route.method == "GET") return;
    if (!route.takes_conditions) refuse_header("if-none-match");
    if (!request.headers.contains("if-match")) refuse_header("if-unmodified-since");
}

asio::awaitable<http::Response> run_read(const Route& route, const ReadGate& gate, Call& call) {
    const auto memory = call.request.memory;
    const auto conditions = route.takes_conditions ? Preconditions::of(call.request) : Preconditions();
    const bool linearizable =
        route.needs.least != AccessRole::kNobody && ReadGate::must_be_linearizable(route, call.request);
    const bool in_session = route.reads_state && names_session(call.request);
    const auto session = in_session ? require_session(call.request).session.id : SessionId::kNone;
    if (linearizable) co_await gate.confirm();
    if (in_session && call.request.query.contains("after")) co_await gate.require_open(session);  // before a long wait
    call.linearizable = linearizable;
    if (route.work_bytes != 0) co_await memory->reserve(route.work_bytes);
    auto task = route.handler(std::move(call));
    auto response = co_await std::move(task);
    if (in_session) co_await gate.require_open(session);  // after the read, so its locks were still held during it
    conditions.apply_to_read(response);
    if (route.reads_state && !linearizable) gate.mark_unconfirmed(response);
    if (response.stream) co_return response;
    response.body.shrink_to_fit();
    memory->keep(response.body.size());
    co_return response;
}

/// An unset variable leaves "acl/$NODE" without a path, and "recursive=$ALL" without a value. Removes the parameter root.
void refuse_empty_arguments(const Route& route, Call& call) {
    for (const auto& [name, value] : call.request.query)
        if (value.empty() && route.pattern.starts_with("/api/"))
            throw BadRequest{fmt::format("the parameter {} has no value", name)};
    const bool takes_znode = route.pattern.ends_with('*') && !route.pattern.ends_with("/*");
    if (!takes_znode) return;
    const bool may_be_root = Parameters(call.request).flag("root");
    call.request.query.erase("root");
    if (!may_be_root && (call.rest.empty() || call.rest == "/"))
        throw BadRequest{"the node's path is missing. If you mean the root, add root=true"};
}

asio::awaitable<http::Response> run_write(const Route& route, Call& call) {
    refuse_empty_arguments(route, call);
    const auto memory = call.request.memory;
    if (!route.streams_body) co_await receive_body(route, call.request);
    auto task = route.handler(std::move(call));
    auto response = co_await std::move(task);
    response.body.shrink_to_fit();
    memory->reset(response.body.size());  // even above the budget: the caller must learn that the write was applied
    co_return response;
}

/// A token may be new. And without a quorum it may have been revoked, so it then gets only at the member's health.
bool needs_sync(const std::variant<Caller, Refused>& decision, const Route& route, const Services& services) {
    if (const auto* refused = std::get_if<Refused>(&decision)) return refused->needs_sync;
    const auto& token = std::get<Caller>(decision).token;
    return !services.gate.has_quorum() && route.needs.least > AccessRole::kMonitor &&
           route.pattern != "/api/v1/whoami" && !token.empty() &&
           services.credentials.known().check_token(token).is_issued;
}

asio::awaitable<http::Response> answer(const Router& router, Access& access, Services& services,
                                       http::Request request) {
    auto& credentials = services.credentials;
    const auto certificate = credentials.begin(request);
    auto address = access.proxies().caller_address(request.remote_address, request.header("x-forwarded-for"));
    if (!address) co_return error_reply(400, "Refused", "the proxy's entry in X-Forwarded-For is not an IP address");
    request.remote_address = std::move(*address);
    auto found = router.find(request.method, request.path);
    request.body_bytes_max = std::max(http::kPlainBodyBytesMax, found.route ? found.route->file_bytes_max : 0);
    if (request.body_bytes > request.body_bytes_max)
        co_return error_reply(
            413, "Refused",
            "the body of the request is too large: the limit is " + std::to_string(request.body_bytes_max) + " bytes");
    const bool probe = found.route != nullptr && found.route->is_probe;
    const bool is_public = found.route != nullptr && found.route->needs.least == AccessRole::kNobody;
    if (auto refused = access.check_site(request, is_public); refused && !probe) co_return std::move(refused->response);
    if (found.route == nullptr) co_return no_such_route(found.allowed);
    // Clients send raw values with any Content-Type. CSRF protection rests on X-Zabd-Request, which is still required.
    if (found.route->accepts_any_type) request.headers["content-type"] = "application/json";
    bool of_team = false;
    if (!is_public && access.depends_on_tenants(request))
        of_team = co_await is_team_certificate(services.queries, request.certificate);
    const auto decide = [&](bool is_synced) {
        return access.caller_of(request, found.route->needs,
                                {.known = credentials.known(),
                                 .now = instant_of(std::chrono::steady_clock::now()),
                                 .certificate = certificate,
                                 .accepts_file = found.route->file_bytes_max != 0,
                                 .of_team = of_team,
                                 .is_synced = is_synced});
    };
    auto decision = decide(!services.config.ensemble);
    if (needs_sync(decision, *found.route, services)) {
        try {
            co_await credentials.sync();
            decision = decide(true);
        } catch (const RequestFailed&) {
            decision =
                Refused{error_reply(503, "NotServing",
                                    "this server has no quorum, so it cannot know whether the token is valid: try "
                                    "another member, or a token of this member's configuration")};
        }
    }
    if (auto* refused = std::get_if<Refused>(&decision)) {
        auto task = refuse(std::move(*refused));
        co_return co_await std::move(task);
    }
    Call call{
        .request = std::move(request), .caller = std::get<Caller>(std::move(decision)), .rest = std::move(found.rest)};
    if (!found.route->may_revoke_caller) credentials.watch(call.request, call.caller);
    try {
        refuse_unknown_conditions(*found.route, call.request);
        auto task =
            found.route->method == "GET" ? run_read(*found.route, services.gate, call) : run_write(*found.route, call);
        co_return co_await std::move(task);
    } catch (const BadRequest& wrong) {
        co_return error_reply(400, "BadArguments", wrong.message);
    } catch (const RequestFailed& failed) {
        co_return failed.response;
    } catch (const http::NoMemory& lack) {
        co_return no_memory_reply(lack);
    }
}

}  // namespace

void add_common_headers(http::Response& response) {
    response.headers.reserve(response.headers.size() + std::size(kCommonHeaders));
    for (const auto& [name, value] : kCommonHeaders) {
        if (response.header(name).empty()) response.headers.emplace_back(name, value);
    }
}

asio::awaitable<http::Response> dispatch(const Router& router, Access& access, Services& services,
                                         http::Request request) {
    auto task = answer(router, access, services, std::move(request));
    auto response = co_await std::move(task);
    add_common_headers(response);
    if (response.stream) response.headers.emplace_back("X-Accel-Buffering", "no");  // or nginx buffers the events
    co_return response;
}

}  // namespace zabd::admin
