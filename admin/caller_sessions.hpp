// The sessions in which HTTP callers write. The core knows the caller's address and identities. So ACLs, limits, flow
// control and the audit log treat each connection like any client's.
//
// - Requests without X-Zabd-Session share one session per credential and address. It is closed after kIdleMax without use,
//   or evicted for another caller.
// - A session from POST /api/v1/sessions is *owned*. It is connected (attached) only for requests with its secret. So
//   only its owner keeps it alive, and any member can serve the next request.
// - If the credential that a session has last used is revoked, the session can only expire (core/clients/client_credentials.hpp).
// - To open, renew or close it takes a server::SessionCall, which needs no descriptor. Writes need a C++ client, whose
//   connection is a socket pair (owned/attachments.hpp).
//
// Order     A session has one connection, for which its requests at this member take turns (owned/session_turns.hpp).
//           So they must not wait long while attached. A request at another member moves the session there; a write in
//           flight then fails with kConnectionLoss. Different sessions do not wait for each other, except for room.
// Bounds    Some shared sessions are always possible, and more need a permit of the http::Capacity. AttachmentRoom
//           limits the clients of owned sessions, and OpenedSessions their number. A request waits up to kQueuedMax for
//           its turn and for room.
// Errors    A function that cannot return a connected client throws RequestFailed. Nothing was written then.
// Threads   Used on the admin thread only. Arguments must outlive the coroutines.
#pragma once

#include "admin/owned/attachments.hpp"
#include "admin/owned/opened_sessions.hpp"
#include "admin/owned/session_turns.hpp"
#include "admin/services.hpp"
#include "base/ids.hpp"
#include "client/options.hpp"
#include "client/types.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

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

class CallerSessions {
public:
    static constexpr std::chrono::seconds kIdleMax{60};
    static constexpr std::chrono::milliseconds kOperationMax{5000};  // for each operation, and to connect
    static constexpr std::chrono::seconds kQueuedMax{20};

    /// The references must outlive this object.
    CallerSessions(boost::asio::io_context& io, const config::Config& config, server::Queries& queries,
                   http::Capacity& capacity, const ReadGate& gate);

    /// Callers that wait hold their session for long. So they leave some sessions to those that only write.
    enum class Hold : std::uint8_t { kWhileWaiting, kBriefly };
    [[nodiscard]] boost::asio::awaitable<CallerClient> shared(const Caller& caller, Hold hold = Hold::kWhileWaiting);
    /// Opens an owned session.
    [[nodiscard]] boost::asio::awaitable<SessionSecret> open(const Call& call, client::Millis timeout);
    /// The session in X-Zabd-Session. Returns its present secret. Throws BadRequest if the header is missing.
    [[nodiscard]] boost::asio::awaitable<SessionSecret> renew(const Call& call);
    /// Attaches that session for a request about the lock in Call::rest. Until the client is released, this member runs
    /// no other request of the session for that lock. The client's operations renew the session.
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
    using Deadline = std::chrono::steady_clock::time_point;

    boost::asio::awaitable<bool> require_serving() const;
    /// Without a quorum, the attempt still counts as a sign of life.
    boost::asio::awaitable<void> require_serving(const Caller& caller, const SessionSecret& secret) const;
    /// `flags` is null for a shared session.
    [[nodiscard]] CallerClient connect(const Caller& caller, client::Options options,
                                       std::shared_ptr<Attachments::Flags> flags) const;
    void make_room_for_shared(Hold hold);
    /// Closes the older half of the shared sessions that are not in use. False: there is none.
    bool evict_shared();
    void return_shared_permits();
    [[nodiscard]] std::size_t shared_own() const;
    [[nodiscard]] std::size_t shared_for_writes() const;
    void close_idle_later();

    boost::asio::awaitable<CallerClient> attach_for(const Call& call, std::string lock);
    /// In the session's turn. Null: it has no client.
    boost::asio::awaitable<CallerClient> join(const SessionTurns::Wish& wish, const TicketPtr& turn);
    /// Waits until the session has no other request here.
    boost::asio::awaitable<TicketPtr> take_alone(const Call& call, SessionId session);
    /// Repeats the call until it has a connect reply, or the deadline has passed.
    boost::asio::awaitable<server::SessionAnswer> call_core(const Caller& caller, server::SessionCall call,
                                                            Deadline deadline) const;

    const config::Config& config_;
    server::Queries& queries_;
    boost::asio::any_io_executor executor_;
    http::Capacity& capacity_;
    const ReadGate& gate_;
    std::map<std::string, std::shared_ptr<Shared>> shared_;  // by the callers' credentials
    std::vector<http::Permit> shared_permits_;               // for those beyond shared_own()
    boost::asio::steady_timer idle_timer_;
    std::shared_ptr<SessionTurns> turns_ = std::make_shared<SessionTurns>();
    std::shared_ptr<AttachmentRoom> room_;
    std::shared_ptr<Attachments> attachments_;
    OpenedSessions opened_;
};

/// Whether the request has the header with a session's secret.
[[nodiscard]] bool names_session(const http::Request& request);
/// Throws BadRequest if it has no such header, or its value is not a secret.
SessionSecret require_session(const http::Request& request);
[[nodiscard]] http::Response session_ended_reply();

}  // namespace zabd::admin
