#include "admin/owned_sessions.hpp"

#include "admin/ask.hpp"
#include "admin/audit/audit_log.hpp"
#include "admin/body.hpp"
#include "admin/own_clients.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "base/assert.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"
#include "core/inspect/inspect.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using Clock = std::chrono::steady_clock;

constexpr const char* kSecretHeader = "x-zabd-session";

static_assert(AuditLog::kSessionsNamedMax >= OwnedSessions::kVisitsMax + OwnClients::kSessionsMax);

std::unexpected<http::Response> no_visit(std::string_view why) {
    return std::unexpected(error_reply(503, "NotServing", why));
}

/// The client ends before the turn does.
struct SessionVisit {
    std::shared_ptr<void> turn;
    std::shared_ptr<client::Client> client;
};

}  // namespace

struct OwnedSessions::Turns {
    std::set<SessionId> taken;
    asio::steady_timer freed;  // cancelled when a turn ends; expires now and then, so that waiters see their deadlines
};

bool names_session(const http::Request& request) { return request.headers.contains(kSecretHeader); }

SessionSecret require_session(const http::Request& request) {
    const auto secret = SessionSecret::parse(request.header(kSecretHeader));
    if (!secret) throw BadRequest{"this needs the header X-Zabd-Session with a secret from POST /api/v1/sessions"};
    return *secret;
}

http::Response session_ended_reply() {
    return error_reply(kSessionEndedStatus, "SessionExpired",
                       "the session has ended, with its locks and ephemeral nodes, or the secret is wrong");
}

asio::awaitable<ClientOrRefusal> OwnedSessions::open(const Call& call, client::Millis timeout) {
    const client::Session none;
    auto visit = co_await connect(call, none, timeout);
    if (!visit) co_return visit;
    auto& client = **visit;
    // The server judges a new session's identities and its tenant's limits at the first request.
    const auto [error] = co_await client.sync("/", kAsValue);
    if (error == client::Errc::kSessionClosedRequireAuth || error == client::Errc::kAuthFailed)
        co_return std::unexpected(error_reply(static_cast<wire::ErrorCode>(std::error_code(error).value()), ""));
    if (error)
        co_return no_visit("the server did not admit the session: it has lost its quorum, or a limit is reached");
    opened_.emplace(client.session().id, call.request.remote_address);  // from session() on it outlives its client
    ZABD_ASSERT(opened_.size() <= kOpenedMax);
    co_return visit;
}

asio::awaitable<ClientOrRefusal> OwnedSessions::visit(const Call& call) {
    const auto secret = require_session(call.request);
    co_return co_await connect(call, secret.session, secret.timeout);
}

asio::awaitable<ClientOrRefusal> OwnedSessions::connect(const Call& call, client::Session session,
                                                        client::Millis timeout) {
    auto query = [](server::QueryContext& context) { return context.core().status().serving; };
    const bool serving = co_await ask(services_.queries, std::move(query));
    if (!serving) co_return no_visit("this server has no quorum: try another member");

    const auto visit = std::make_shared<SessionVisit>();
    visit->turn = co_await take_turn(session.id);
    if (!visit->turn) co_return no_visit("too many requests of sessions are under way: try again");
    // The caller may have repeated the request elsewhere long ago, and gone on.
    if (call.request.hung_up()) co_return no_visit("the caller has closed its connection; nothing was done");
    const bool opens = session.id == SessionId::kNone;
    bool room = true;
    if (opens) room = co_await may_open_for(call.request.remote_address);
    if (!room)
        co_return std::unexpected(error_reply(
            503, "TooManySessions",
            fmt::format("this server opens at most {} sessions over HTTP, and maxClientCnxns={} for one address",
                        kOpenedMax, services_.config.connections_per_address_max)));

    const auto& config = services_.config;
    timeout = std::min(std::max(timeout, config.session_timeout_min), config.session_timeout_max);
    visit->client = services_.clients.apart(call.caller, session, timeout);
    if (!visit->client) co_return no_visit("the server is stopping: try another member");
    const auto [error] = co_await visit->client->connected(OwnClients::kOperationMax, kAsValue);
    if (error == client::Errc::kSessionExpired && !opens) co_return std::unexpected(session_ended_reply());
    if (error) co_return no_visit("the server's client port did not answer in time: try another member");
    services_.audit.name_session(visit->client->session_id(), call.caller.digest.empty() ? call.caller.user : "");
    co_return std::shared_ptr<client::Client>(visit, visit->client.get());
}

/// Null: it did not come in time. New sessions take turns too, so their count is exact.
asio::awaitable<std::shared_ptr<void>> OwnedSessions::take_turn(SessionId id) {
    if (!turns_) turns_ = std::make_shared<Turns>(Turns{.taken = {}, .freed = asio::steady_timer(services_.io)});
    const auto deadline = Clock::now() + OwnClients::kOperationMax;
    while (turns_->taken.size() == kVisitsMax || turns_->taken.contains(id)) {
        if (Clock::now() >= deadline) co_return nullptr;
        if (turns_->freed.expiry() <= Clock::now()) turns_->freed.expires_after(OwnClients::kOperationMax / 10);
        co_await turns_->freed.async_wait(kAsValue);
    }
    turns_->taken.insert(id);
    co_return std::shared_ptr<void>(this, [weak = std::weak_ptr(turns_), id](void*) {
        const auto turns = weak.lock();
        if (!turns) return;
        turns->taken.erase(id);
        turns->freed.cancel();
    });
}

asio::awaitable<bool> OwnedSessions::may_open_for(std::string address) {
    const auto has_room = [&] {
        const auto max = services_.config.connections_per_address_max;
        const auto count = std::ranges::count_if(opened_, [&](const auto& entry) { return entry.second == address; });
        return opened_.size() < kOpenedMax && (max == 0 || std::cmp_less(count, max));
    };
    if (has_room()) co_return true;
    auto query = [opened = opened_](server::QueryContext& context) mutable {
        std::erase_if(opened, [&](const auto& entry) { return !context.core().inspect().session(entry.first); });
        return std::move(opened);
    };
    opened_ = co_await ask(services_.queries, std::move(query));
    co_return has_room();
}

asio::awaitable<bool> OwnedSessions::is_open(SessionId id) const {
    auto query = [id](server::QueryContext& context) { return context.core().inspect().session(id).has_value(); };
    co_return co_await ask(services_.queries, std::move(query));
}

}  // namespace zabd::admin
