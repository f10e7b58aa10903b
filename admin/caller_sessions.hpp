// The sessions in which HTTP callers write. Each connection is a socket pair with the core at its other end, which
// knows the caller's address and identities. So ACLs, limits, flow control and the audit log treat it like any client.
//
// - Requests without X-Zabd-Session share one session per set of identities. It is closed after kIdleMax without use,
//   or evicted for another caller.
// - A session from POST /api/v1/sessions is connected (attached) only while a request with its secret runs. So only its
//   owner keeps it alive, and any member can serve the next request.
//
// Order     A session has one connection, so its requests at this member run one at a time, and must not wait long
//           while attached. A request at another member moves the session there; a write in flight then fails with
//           kConnectionLoss.
// Bounds    Some shared sessions and kAttachedOwn attached ones are always possible. One address gets half of the
//           latter, because it may be throttled and hold them for long. More need a permit of the http::Capacity, for
//           which a request waits up to kOperationMax. OpenedSessions limits the owned sessions.
// Errors    A function that cannot return a connected client throws RequestFailed. Nothing was written then.
// Threads   Used on the admin thread only. Arguments must outlive the coroutines.
#pragma once

#include "admin/opened_sessions.hpp"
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

/// The secret of an HTTP session: all that a member needs to attach it, as text that is safe in a header.
///
/// Format    The session's id, its timeout in ms and its password, as 16 + 8 + 32 hex digits. Owners treat it as
///           opaque. The timeout is in it because a reconnect sets the timeout anew, and a member that lags may not
///           know it.
/// Effects   none. Only the server can tell whether the password is right.
struct SessionSecret {
    client::Session session;
    client::Millis timeout{0};

    /// nullopt: not of this form, or it names no session.
    [[nodiscard]] static std::optional<SessionSecret> parse(std::string_view text);
    [[nodiscard]] std::string text() const;
};

/// Hold it while an operation runs. An owned session stays attached until the last copy is released.
using CallerClient = std::shared_ptr<client::Client>;

class CallerSessions {
public:
    static constexpr std::size_t kAttachedOwn = 32;
    static constexpr std::chrono::seconds kIdleMax{60};
    static constexpr std::chrono::milliseconds kOperationMax{5000};  // for each operation, and to connect

    /// The references must outlive this object.
    CallerSessions(boost::asio::io_context& io, const config::Config& config, server::Queries& queries,
                   http::Capacity& capacity, const ReadGate& gate);

    [[nodiscard]] boost::asio::awaitable<CallerClient> shared(const Caller& caller);
    /// Opens an owned session.
    [[nodiscard]] boost::asio::awaitable<CallerClient> open(const Call& call, client::Millis timeout);
    /// Attaches the session in X-Zabd-Session, which renews it. Throws BadRequest if the header is missing.
    [[nodiscard]] boost::asio::awaitable<CallerClient> attach(const Call& call);
    [[nodiscard]] boost::asio::awaitable<CallerClient> named_or_shared(const Call& call);
    /// For work that would keep an owned session attached for too long. Throws BadRequest if the request names a
    /// session, because its caller expects the write to fail once that session has ended.
    [[nodiscard]] boost::asio::awaitable<CallerClient> shared_only(const Call& call);

    /// Ends any client's session. False: it had ended before, or the secret is wrong.
    [[nodiscard]] boost::asio::awaitable<bool> close(const Call& call, SessionSecret secret);
    /// Whether this member has applied the session's createSession, but not its closeSession.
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

    boost::asio::awaitable<bool> require_serving() const;
    [[nodiscard]] CallerClient connect(const Caller& caller, client::Options options) const;
    boost::asio::awaitable<std::shared_ptr<void>> slot_to_resume(const Call& call, SessionId id);
    void make_room_for_shared();
    [[nodiscard]] std::size_t shared_own() const;
    void close_idle_later();
    /// Waits for exclusive use of a session. Pass SessionId::kNone to open one; an address opens one at a time.
    boost::asio::awaitable<std::shared_ptr<void>> acquire_slot(SessionId id, std::string address);

    const config::Config& config_;
    server::Queries& queries_;
    boost::asio::any_io_executor executor_;
    http::Capacity& capacity_;
    const ReadGate& gate_;
    std::map<std::vector<wire::Id>, std::shared_ptr<Shared>> shared_;  // by the callers' identities
    std::vector<http::Permit> shared_permits_;                         // for those beyond shared_own()
    boost::asio::steady_timer idle_timer_;
    std::shared_ptr<Slots> slots_;  // a slot may outlive this object
    OpenedSessions opened_;
};

/// Whether the request has the header with a session's secret.
[[nodiscard]] bool names_session(const http::Request& request);
/// Throws BadRequest if it has no such header, or its value is not a secret.
SessionSecret require_session(const http::Request& request);
[[nodiscard]] http::Response session_ended_reply();

}  // namespace zabd::admin
