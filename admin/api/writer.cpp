#include "admin/api/writer.hpp"

#include "admin/ask.hpp"
#include "admin/audit/audit_log.hpp"
#include "admin/body.hpp"
#include "admin/reply.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"

#include <utility>

namespace zabd::admin {

http::Response failure_reply(const std::error_code& error, std::string_view path) {
    using enum client::Errc;
    if (error == kNotSent || error == kTooManyRequests)
        return error_reply(503, "NotServing", "the server accepts no writes at the moment; nothing was changed");
    if (error == kRequestTooLarge)
        return error_reply(413, "TooLarge", "the request is larger than the server allows (jute.maxbuffer)");
    if (client::may_have_been_applied(error) || error.category() != client::category())
        return error_reply(504, "Timeout", "no answer in time; the change may have been made nevertheless");
    return error_reply(static_cast<wire::ErrorCode>(error.value()), path);
}

http::Response creation_failure_reply(const std::error_code& error, const std::string& path) {
    if (error != client::Errc::kNoNode) return failure_reply(error, path);
    return error_reply(404, "NoNode", path + ": the parent does not exist; the parameter parents=true creates it");
}

http::Response unable_reply() { return error_reply(503, "NotServing", "the server accepts no writes at the moment"); }

boost::asio::awaitable<std::shared_ptr<client::Client>> writer_for(Services& services, const Caller& caller) {
    auto query = [](server::QueryContext& context) { return context.core().status().serving; };
    const bool serving = co_await ask(services.queries, std::move(query));
    if (!serving) co_return nullptr;
    auto writer = services.clients.of(caller);
    if (!writer || !caller.digest.empty()) co_return writer;
    // For the server this session has no user, so the audit log must be given the caller's name.
    const auto [error] = co_await writer->connected(OwnClients::kOperationMax, client::kAsValue);
    if (error) co_return nullptr;
    services.audit.name_session(writer->session().id, caller.user);
    co_return writer;
}

boost::asio::awaitable<ClientOrRefusal> writer_in_session(Services& services, const Call& call) {
    if (names_session(call.request)) co_return co_await services.owned_sessions.visit(call);
    auto writer = co_await writer_for(services, call.caller);
    if (!writer) co_return std::unexpected(unable_reply());
    co_return writer;
}

boost::asio::awaitable<std::shared_ptr<client::Client>> writer_outside_session(Services& services, const Call& call) {
    if (names_session(call.request))
        throw BadRequest{"this write cannot be made in a session: leave out the header X-Zabd-Session"};
    return writer_for(services, call.caller);
}

}  // namespace zabd::admin
