// What handlers that write through a session share.
#pragma once

#include "admin/clients.hpp"
#include "admin/services.hpp"

#include <system_error>

namespace zabd::server::admin {

/// Null: the server does not serve clients, or all sessions are in use. This is checked first, because a client would
/// only notice after its timeout.
boost::asio::awaitable<std::shared_ptr<client::Client>> writer_for(Services& services, const Caller& caller);
/// The answer in that case.
[[nodiscard]] net::HttpResponse unable_reply();
/// For an error of the client.
[[nodiscard]] net::HttpResponse failure_reply(const std::error_code& error, std::string_view path);

}  // namespace zabd::server::admin
