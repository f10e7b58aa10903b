// The session through which a caller writes, and the responses to its failures.
#pragma once

#include "admin/clients.hpp"
#include "admin/services.hpp"

#include <memory>
#include <string_view>
#include <system_error>

namespace zabd::server::admin {

/// Null: the server does not serve clients, or all sessions are in use. This is checked first, because a client would
/// only notice after its timeout.
boost::asio::awaitable<std::shared_ptr<client::Client>> writer_for(Services& services, const Caller& caller);
/// If there is no such session.
[[nodiscard]] net::HttpResponse unable_reply();
[[nodiscard]] net::HttpResponse failure_reply(const std::error_code& error, std::string_view path);

}  // namespace zabd::server::admin
