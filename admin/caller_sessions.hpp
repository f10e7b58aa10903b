// The sessions in which HTTP callers write. Each connection is a socket pair with the core at its other end, which knows
// the caller's address and identities. So ACLs, limits, flow control and the audit log treat it like any client.
//
// Shared    Requests that name no session share one with all requests of the same identities. It is closed when it has
//           been unused for kIdleMax, or when another caller needs its place.
// Owned     A session of POST /api/v1/sessions is connected only during a *visit*: a request that brings its secret. So
//           only its owner keeps it alive, and no member keeps anything that another one would need.
// Turns     A session has one connection, so its visits here take turns, and nothing waits for long in one. A visit at
//           another member takes the connection away, and a write in flight then fails with kConnectionLoss.
// Bounds    kAttachedMax visits at a time, and half as many from one address, which a limit may slow down. Others wait for
//           kOperationMax. This process has opened at most kOpenedMax owned sessions, and maxClientCnxns for one address.
// Errors    A function that cannot return a connected client throws RequestFailed. Nothing was written then.
// Threads   Used on the admin thread only. Arguments must outlive the coroutines.
#pragma once

#include "admin/services.hpp"
#include "base/ids.hpp"
#include "client/options.hpp"
#include "client/types.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::client {
class Client;
}

namespace zabd::admin {

/// The secret of an HTTP session: all that any member needs to connect to it, as text that is safe in a header.
///
/// Form      the session's id, its timeout in ms and its password, as 16 + 8 + 32 hex digits. Owners treat it as opaque.
///           The timeout is in it because a reconnect sets the timeout anew, and a member that lags may not know it.
/// Effects   none. Only the server can tell whether the password is right.
struct SessionSecret {
    client::Session session;
    client::Millis timeout{0};

    /// nullopt: not of this form, or it names no session.
    [[nodiscard]] static std::optional<SessionSecret> parse(std::string_view text);
    [[nodiscard]] std::string text() const;
};

/// Keep it while an operation runs. A visit lasts that long.
using CallerClient = std::shared_ptr<client::Client>;

class CallerSessions {
public:
    static constexpr std::size_t kOpenedMax = 1000;
    static constexpr std::size_t kAttachedMax = 32;
    static constexpr std::chrono::seconds kIdleMax{60};
    static constexpr std::chrono::milliseconds kOperationMax{5000};  // for each operation, and to connect

    /// The references outlive this.
    CallerSessions(boost::asio::io_context& io, const server::Config& config, server::Queries& queries,
                   std::size_t shared_max);

    [[nodiscard]] boost::asio::awaitable<CallerClient> shared(const Caller& caller);
    /// Opens an owned session.
    [[nodiscard]] boost::asio::awaitable<CallerClient> open(const Call& call, client::Millis timeout);
    /// Visits the session that the request names, which renews it. Throws BadRequest if it names none.
    [[nodiscard]] boost::asio::awaitable<CallerClient> attach(const Call& call);
    [[nodiscard]] boost::asio::awaitable<CallerClient> named_or_shared(const Call& call);
    /// For work that is too long for a visit. Throws BadRequest if the request names a session, because its caller
    /// expects the write to fail once that session has ended.
    [[nodiscard]] boost::asio::awaitable<CallerClient> shared_only(const Call& call);

    /// Ends any client's session. False: it had ended before, or the secret is wrong.
    [[nodiscard]] boost::asio::awaitable<bool> close(const Call& call, SessionSecret secret);
    /// Whether this member has applied the session's beginning and not its end.
    [[nodiscard]] boost::asio::awaitable<bool> is_open(SessionId id) const;

    /// Closes the shared sessions while the io_context still runs.
    void stop();

private:
    struct Shared {
        CallerClient client;
        std::chrono::steady_clock::time_point used{};
        bool admitted = false;
    };
    struct Slots;

    boost::asio::awaitable<core::Status> require_serving() const;
    [[nodiscard]] CallerClient connect(const Caller& caller, client::Options options) const;
    /// Null: the session has ended, or the secret is wrong.
    boost::asio::awaitable<CallerClient> try_attach(const Call& call, SessionSecret secret);
    void evict_if_full();
    void close_idle_later();
    /// SessionId::kNone: to open one, which an address does one at a time.
    boost::asio::awaitable<std::shared_ptr<void>> acquire_slot(SessionId id, std::string address);
    boost::asio::awaitable<void> check_session_limit(std::string address);

    const server::Config& config_;
    server::Queries& queries_;
    boost::asio::any_io_executor executor_;
    std::size_t shared_max_;
    std::map<std::vector<wire::Id>, std::shared_ptr<Shared>> shared_;  // by the callers' identities
    boost::asio::steady_timer idle_timer_;
    std::shared_ptr<Slots> slots_;             // a turn may outlive this object
    std::map<SessionId, std::string> opened_;  // with the caller's address; some may have ended
};

/// Whether the request has the header with a session's secret.
[[nodiscard]] bool names_session(const http::Request& request);
/// Throws BadRequest if it has no such header, or its value is not a secret.
SessionSecret require_session(const http::Request& request);
[[nodiscard]] http::Response session_ended_reply();

}  // namespace zabd::admin
