// ZooKeeper sessions that this server opens at its own client port. The API writes through them, so its writes get the
// same checks, log, quorum and audit as those of any client.
//
// Identity  There is one session for each digest identity of a Caller, and one for all callers without such an
//           identity. The sessions have this machine's ip identity, not the caller's.
// Bounds    There are at most kSessionsMax sessions. A session that is unused for kIdleMax is closed.
// Threads   Used on the admin thread only.
#pragma once

#include "admin/router.hpp"
#include "base/ids.hpp"
#include "client/types.hpp"
#include "wire/connect.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

namespace boost::asio {
class io_context;
}
namespace zabd::client {
class Client;
}

namespace zabd::admin {

class OwnClients {
public:
    static constexpr std::size_t kSessionsMax = 16;
    static constexpr std::chrono::seconds kIdleMax{60};
    /// Timeout of each operation, including the time to connect.
    static constexpr std::chrono::milliseconds kOperationMax{5000};

    /// Does not connect before it is needed. `address` is Config::client_address; empty means loopback. `port` 0: not
    /// known yet, see set_port(). `io` must outlive the object.
    OwnClients(boost::asio::io_context& io, std::string address, std::uint16_t port);
    ~OwnClients();
    OwnClients(const OwnClients&) = delete;
    OwnClients& operator=(const OwnClients&) = delete;

    /// Sets a client port that the system chose. Call it before the first of().
    void set_port(std::uint16_t port);
    /// The server listens elsewhere now. Later calls of of() get new sessions.
    void move_to(const std::string& address, std::uint16_t port);

    /// The caller's session; it is opened if necessary. It may still be connecting: operations wait for that. Keep the
    /// pointer while an operation runs. Null: all kSessionsMax sessions are in use, or the port is not known.
    [[nodiscard]] std::shared_ptr<client::Client> of(const Caller& caller);

    /// A client of its own for the caller, of this session or, with SessionId::kNone, of a new one. It never begins
    /// another. A given session outlives the client. Null: as for of().
    [[nodiscard]] std::shared_ptr<client::Client> apart(const Caller& caller, const client::Session& session,
                                                        client::Millis timeout) const;

    /// Closes a client's session by reconnecting to it with its password, as its own client could. Its ephemeral nodes
    /// are deleted and its client is disconnected. False: the session had ended, the password is wrong, or the server
    /// did not answer within kOperationMax.
    [[nodiscard]] boost::asio::awaitable<bool> close_session(SessionId id, wire::Password password);

    /// Closes all sessions while the io_context still runs. Afterwards of() returns null.
    void stop();

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace zabd::admin
