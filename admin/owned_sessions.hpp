// The sessions that callers of the API own. They are ordinary sessions without a connection.
//
// Visits    For each request that brings the session's secret, this server connects to the session at its own client
//           port, does the request's work and disconnects. So only its owner's requests keep a session alive, and no
//           member keeps anything that another one would need.
// Turns     A session has one connection. Its visits at this member therefore take turns. A visit at another member
//           takes the connection away: the client connects again, and a write that was in flight fails with
//           kConnectionLoss. Nothing waits for long in a visit.
// Bounds    kVisitsMax visits at a time; others wait for OwnClients::kOperationMax. Of the open sessions, this process has
//           opened at most kOpenedMax, and at most maxClientCnxns for one address.
// Threads   Used on the admin thread only.
#pragma once

#include "admin/router.hpp"
#include "admin/session_secret.hpp"
#include "base/ids.hpp"
#include "client/types.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <expected>
#include <map>
#include <memory>
#include <string>

namespace zabd::client {
class Client;
}

namespace zabd::admin {

struct Services;

/// A connected client, or the response that says why there is none.
using ClientOrRefusal = std::expected<std::shared_ptr<client::Client>, http::Response>;

class OwnedSessions {
public:
    static constexpr std::size_t kOpenedMax = 1000;
    static constexpr std::size_t kVisitsMax = 16;

    /// Keeps the reference, and does not use it yet.
    explicit OwnedSessions(Services& services) : services_(services) {}

    /// The visit lasts as long as the result is kept. `call` must outlive the coroutine.
    [[nodiscard]] boost::asio::awaitable<ClientOrRefusal> open(const Call& call, client::Millis timeout);
    /// Visits the session that the request names, which renews it. Throws BadRequest if it names none.
    [[nodiscard]] boost::asio::awaitable<ClientOrRefusal> visit(const Call& call);

    /// Whether this member has applied the session's beginning and not its end.
    [[nodiscard]] boost::asio::awaitable<bool> is_open(SessionId id) const;

private:
    struct Turns;
    /// SessionId::kNone: a new session.
    boost::asio::awaitable<ClientOrRefusal> connect(const Call& call, client::Session session, client::Millis timeout);
    boost::asio::awaitable<std::shared_ptr<void>> take_turn(SessionId id);
    boost::asio::awaitable<bool> may_open_for(std::string address);

    Services& services_;
    std::shared_ptr<Turns> turns_;             // made at the first visit; a turn may outlive this object
    std::map<SessionId, std::string> opened_;  // with the caller's address; some may have ended
};

/// Whether the request has the header with a session's secret.
[[nodiscard]] bool names_session(const http::Request& request);
/// Throws BadRequest if it has no such header, or its value is not a secret.
SessionSecret require_session(const http::Request& request);
inline constexpr unsigned kSessionEndedStatus = 410;
[[nodiscard]] http::Response session_ended_reply();

}  // namespace zabd::admin
