// POST /api/v1/sessions, sessions/renew and sessions/close: what the owner of a session does with it.
#include "admin/body.hpp"
#include "admin/owned_sessions.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "admin/session_secret.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"

#include <nlohmann/json.hpp>

#include <functional>
#include <limits>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

/// The secret changes when the ensemble's key does, so each renewal returns it.
http::Response secret_reply(const client::Client& client, unsigned status) {
    const SessionSecret secret{.session = client.session(), .timeout = client.session_timeout()};
    return json_reply(
        {{"id", hex(secret.session.id)}, {"timeout_ms", secret.timeout.count()}, {"secret", secret.text()}}, status);
}

asio::awaitable<http::Response> open_owned(Services& services, Call call) {
    Parameters(call.request).finish();
    auto body = Body::or_empty(call.request.body);
    const auto timeout_ms = body.number("timeout_ms", 1, std::numeric_limits<std::int32_t>::max());
    body.finish();
    const auto timeout = timeout_ms ? client::Millis(*timeout_ms) : client::Options().session_timeout;
    const auto visit = co_await services.owned_sessions.open(call, timeout);
    co_return visit ? secret_reply(**visit, 201) : visit.error();
}

asio::awaitable<http::Response> renew_owned(Services& services, Call call) {
    Parameters(call.request).finish();
    Body::or_empty(call.request.body).finish();
    const auto visit = co_await services.owned_sessions.visit(call);
    co_return visit ? secret_reply(**visit, 200) : visit.error();
}

/// Client::close() does not tell whether it has succeeded. It fails if a renewal elsewhere takes the connection away.
asio::awaitable<http::Response> close_owned(Services& services, Call call) {
    constexpr int kAttemptsMax = 8;
    Parameters(call.request).finish();
    Body::or_empty(call.request.body).finish();
    auto id = SessionId::kNone;
    for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
        const auto visit = co_await services.owned_sessions.visit(call);
        if (!visit && (attempt == 0 || visit.error().status != kSessionEndedStatus)) co_return visit.error();
        if (visit) {
            id = (*visit)->session_id();
            co_await (*visit)->close(client::kAsValue);
            const bool open = co_await services.owned_sessions.is_open(id);
            if (open) continue;
        }
        const json answer{{"id", hex(id)}};
        co_return json_reply(answer);
    }
    co_return error_reply(504, "Timeout", "the session has not ended yet: try again");
}

}  // namespace

void add_owner_routes(Router& router, Services& services) {
    router.add({"POST", "/api/v1/sessions", AccessRole::kOperator, std::bind_front(open_owned, std::ref(services))});
    router.add(
        {"POST", "/api/v1/sessions/renew", AccessRole::kOperator, std::bind_front(renew_owned, std::ref(services))});
    router.add(
        {"POST", "/api/v1/sessions/close", AccessRole::kOperator, std::bind_front(close_owned, std::ref(services))});
}

}  // namespace zabd::admin
