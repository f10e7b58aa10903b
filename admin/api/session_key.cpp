// POST /api/v1/renew-session-key: gives all members another key for the passwords of sessions.
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"

#include <openssl/rand.h>

#include <utility>

namespace zabd::admin {
namespace {

boost::asio::awaitable<http::Response> renew_key(Services& services, Call call) {
    Parameters(call.request).finish();
    core::RotateKey renew;
    if (::RAND_priv_bytes(renew.random.data(), kClusterSecretBytes) != 1)
        co_return error_reply(500, "Failed", "the system has no random numbers");
    auto query = [renew](server::QueryContext& context) {
        auto obstacle = context.core().why_cannot_rotate_key();
        if (obstacle.empty()) context.give(renew);
        return obstacle;
    };
    const auto obstacle = co_await ask(services.queries, std::move(query));
    if (!obstacle.empty()) co_return error_reply(409, "NotNow", obstacle);
    co_return json_reply({{"renewed", true}}, 202);
}

}  // namespace

void add_key_routes(Router& router, Services& services) {
    router.add({"POST", "/api/v1/renew-session-key", AccessRole::kOperator,
                [&services](Call call) { return renew_key(services, std::move(call)); }});
}

}  // namespace zabd::admin
