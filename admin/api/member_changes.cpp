// POST /api/v1/members: adds, removes or replaces a server, as `zabctl members` does.
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/reply.hpp"
#include "ops/scaling/carry_out.hpp"
#include "tls/stores.hpp"
#include "znode/path.hpp"

#include <limits>
#include <optional>
#include <utility>

namespace zabd::admin {
namespace {

constexpr client::Millis kNewServerTimeout{20'000};  // proxies end requests that take much longer

/// To ask other servers at their secure ports, this server shows its own certificate.
std::optional<client::Tls> own_client_tls(const server::Config& config) {
    if (!config.secure_port) return std::nullopt;
    const auto& own = config.client_tls;
    return client::Tls{.ca = own.trust_store.location,
                       .certificate = own.key_store.location,
                       .password = tls::password_of(own.key_store).value_or(""),
                       .ca_password = tls::password_of(own.trust_store).value_or(""),
                       .check_server_name = own.checks_server_host};
}

boost::asio::awaitable<http::Response> change_members(Services& services, Call call) {
    try {
        Parameters(call.request).finish();
        Body body(call.request.body);
        const auto remove = body.number("remove", 0, std::numeric_limits<std::int32_t>::max());
        const auto tls = own_client_tls(services.config);
        const auto change = ops::scaling::MemberChange::parse(body.text("add").value_or(""),
                                                              remove ? std::to_string(*remove) : "", tls.has_value());
        auto steps = nlohmann::json::array();
        const ops::scaling::Options options{.dry_run = body.flag("dry_run").value_or(false),
                                            .patience = kNewServerTimeout,
                                            .report = [&](const std::string& line) { steps.push_back(line); },
                                            .tls = tls,
                                            .secure_port = services.config.secure_port.value_or(0)};
        body.finish();
        if (!change) throw BadRequest{change.error().where};
        const auto writer = co_await services.sessions.shared_only(call);
        auto work = carry_out(*writer, *change, options);
        const auto members = co_await std::move(work);
        const nlohmann::json answer{{"steps", steps}, {"members", members}};
        co_return json_reply(answer);
    } catch (const ops::scaling::Obstacle& obstacle) {
        co_return error_reply(409, "NotNow", obstacle.what());
    } catch (const boost::system::system_error& failed) {
        using enum client::Errc;
        const std::error_code error = failed.code();
        if (error == kReconfigInProgress || error == kReconfigDisabled)
            co_return error_reply(409, "NotNow", error.message());
        if (error == kNoAuth)
            co_return error_reply(403, "NoAuth",
                                  "changing the members needs write permission on /zookeeper/config: sign in as the "
                                  "super user, or as a user whom its ACL names");
        co_return failure_reply(error, znode::kConfigPath);
    }
}

}  // namespace

void add_member_routes(Router& router, Services& services) {
    router.add({"POST", "/api/v1/members", AccessRole::kOperator,
                [&services](Call call) { return change_members(services, std::move(call)); }});
}

}  // namespace zabd::admin
