// The session through which a caller writes, and the responses to its failures.
#pragma once

#include "admin/own_clients.hpp"
#include "admin/owned_sessions.hpp"
#include "admin/services.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <system_error>

namespace zabd::admin {

/// Null: the server does not serve clients, or all sessions are in use. This is checked first, because a client would
/// only notice after its timeout.
boost::asio::awaitable<std::shared_ptr<client::Client>> writer_for(Services& services, const Caller& caller);
/// A visit of the session that the request names; without one, as writer_for(). `call` must outlive the coroutine.
boost::asio::awaitable<ClientOrRefusal> writer_in_session(Services& services, const Call& call);
/// As writer_for(), for work that is too long for a visit. Throws BadRequest if the request names a session, because its
/// caller expects the write to fail once that session has ended.
boost::asio::awaitable<std::shared_ptr<client::Client>> writer_outside_session(Services& services, const Call& call);
/// If there is no such session.
[[nodiscard]] http::Response unable_reply();
[[nodiscard]] http::Response failure_reply(const std::error_code& error, std::string_view path);
/// For a create that takes the parameter parents.
[[nodiscard]] http::Response creation_failure_reply(const std::error_code& error, const std::string& path);

}  // namespace zabd::admin
