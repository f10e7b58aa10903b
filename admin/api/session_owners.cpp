// POST /api/v1/sessions, sessions/renew and sessions/close: what the owner of a session does with it.
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "admin/session_secret.hpp"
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
    const auto owner = co_await services.sessions.open(call, timeout);
    co_return secret_reply(*owner, 201);
}

asio::awaitable<http::Response> renew_owned(Services& services, Call call) {
    Parameters(call.request).finish();
    Body::or_empty(call.request.body).finish();
    const auto owner = co_await services.sessions.attach(call);
    co_return secret_reply(*owner, 200);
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

void add_owner_routes(Router& router, Services& services) {
    router.add({"POST", "/api/v1/sessions", AccessRole::kOperator, std::bind_front(open_owned, std::ref(services))});
    router.add(
        {"POST", "/api/v1/sessions/renew", AccessRole::kOperator, std::bind_front(renew_owned, std::ref(services))});
    router.add(
        {"POST", "/api/v1/sessions/close", AccessRole::kOperator, std::bind_front(close_owned, std::ref(services))});
}

}  // namespace zabd::admin
