// Decides which session a connection gets, and whether it keeps it.
//
//   kNew ──► kOpening ─────┐     a new session: its createSession is in flight
//     ├────► kValidating ──┤     a reconnect: the leader revalidates the session
//     └────────────────────┤     read-only mode: nobody is asked
//                          ▼
//         kResuming ◄──► kOpen   the leader confirms that the session is still open, and ours
//
// A session that was opened in read-only mode goes from kValidating to kOpening. Every phase may end in kClosing.
//
// - A connection gets one connect reply at most. If the reply names a session, the connection owns that session.
// - Before a reconnect is revalidated, the session's former connection to this server is closed. A wrong password
//   closes only the connection that gave it.
// - A new session has an id that is neither open nor opening.
// - A connection's timeout is at most the session's, which is replicated. The leader raises that for a reconnect, if it
//   can (LeaderRequests). Our maximum takes nothing away that the session has and its client asks for.
//
// Failover: without a leader, only writes that turn out to be committed are answered. Connections stay, and what
// clients send is kept in order. Once this server serves again:
//   1. It closes the connections whose sessions may have been attached elsewhere meanwhile (hazard Z-66). Applying the
//      record of an attachment does that. Records may be missing, because a leader wrote none or a snapshot has skipped
//      them. Then it closes all connections.
//   2. It revalidates every other session that is connected here, which takes a session from no other member. A session
//      that misses heartbeats is revalidated when its client is heard again.
//   3. For each session that is still open and ours, it submits again, in order, the writes that it has not seen
//      applied. RequestOrder bounds how often. Such a write is in no history and never will be: this server has the new
//      leader's whole history; what reached the same leader over an earlier link was committed before the answer of
//      step 2; and the leader takes nothing more from that link (hazard Z-44).
//   4. It handles the frames that were kept.
// In a new epoch there was no earlier link. Then steps 3 and 4 do not wait for the answer of step 2, as long as the
// lease from the former epoch lasts: the new leader has given the session a full timeout since that lease began.
// If the client has closed its session meanwhile, the answer is no. It then stays in kResuming until it has its replies.
// Frames are also kept while the leader does not confirm this server. availability.hpp says when that is, and when
// connections are closed. After Options::hold_max, clients that accept read-only mode may connect again to read.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/clients/availability.hpp"
#include "core/clients/client_credentials.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/limiter.hpp"
#include "core/clients/replies.hpp"
#include "core/clients/request_order.hpp"
#include "core/context.hpp"
#include "core/ensemble/request_router.hpp"
#include "core/outputs.hpp"
#include "session/ids.hpp"
#include "session/password_rotation.hpp"
#include "session/passwords.hpp"
#include "wire/connect.hpp"

#include <optional>
#include <set>
#include <string_view>

namespace zabd::core {

class Handshakes {
public:
    /// The references outlive this.
    Handshakes(const CoreContext& core, const MemberRole& role, RequestRouter& router, ConnectionTable& connections,
               Availability& availability, Limiter& limiter, const ClientCredentials& credentials, RequestOrder& order,
               Replies& replies);

    /// Determines which session ids are free. Call it before the first client, and with each new leader.
    void begin_session_ids();

    /// The client's first frame has arrived. Reads its timeout and session, which decide how long it may wait.
    void preview(Client& client, std::string_view frame) const;
    /// Executes that frame.
    void handle(Client& client, std::string_view frame, Outputs& out);
    /// The client's createSession was applied at `zxid`.
    void session_created(Client& client, Zxid zxid, Outputs& out);

    /// The leader may be about to expire a session that was silent for so long, before our next report reaches it.
    [[nodiscard]] bool needs_confirmation(const Client& client) const {
        return core_.now.monotonic - client.heard > client.timeout / 2 && role_.serving() && !role_.leads() &&
               role_.records_attachments();
    }
    /// The client has given a sign of life.
    void note_heard(Client& client, Outputs& out) {
        if (client.phase == Client::Phase::kOpen && needs_confirmation(client)) revalidate(client, out);
        client.heard = core_.now.monotonic;
    }
    void handle_revalidations(Outputs& out);

    // --- passwords ---
    [[nodiscard]] const session::Passwords& passwords() const { return passwords_; }
    /// Call it after each input.
    void detect_key_rotation(Outputs& out);
    /// Closes the clients whose turn it is to reconnect for a new password.
    void rotate_passwords(Outputs& out);

    // --- failover ---

    /// The member has just stopped serving. Afterwards no client is in the phase kOpen.
    void leader_lost();
    /// The member has just begun to serve. Ends read-only mode, and does steps 1 and 2. See zab::RoleChanged.
    void leader_found(AttachmentsSeen seen, std::optional<Instant> confirmed_before, Outputs& out);
    /// A leader's snapshot has replaced the state, so transactions were skipped.
    void state_replaced(Outputs& out);
    /// Closes the clients whose wait has expired, or begins read-only mode.
    void time_passed(Outputs& out);
    /// Resumes the clients that have waited for the leader, if they can be served now.
    void resume_waiting(Outputs& out);

private:
    /// The session was attached at another member after this client had connected here.
    [[nodiscard]] bool has_moved(SessionId session, const Client& client) const {
        return core_.sessions.attachments().elsewhere(session, core_.options.zab.self, client.attached_at);
    }
    /// Asks the leader, which may be this server, about the client's session. Its frames wait for the answer.
    void revalidate(Client& client, Outputs& out);
    /// A local client connects to a session that is attached here, and so needs no record of an attachment.
    [[nodiscard]] bool stays_here(const Client& client) const;
    void note_attempt(const wire::ConnectRequest& request) const;
    void open_session(Client& client, Outputs& out);
    void create_session(Client& client, Outputs& out);
    void reattach(Client& client, const wire::ConnectRequest& request, Outputs& out);
    void open_read_only(Client& client, const wire::ConnectRequest& request, Outputs& out);
    /// `valid`: the leader says that the client's session is open.
    void validated(Client& client, bool valid, Outputs& out);
    void attach(Client& client, bool valid, Outputs& out);
    /// The leader does not know the client's session, which was opened in read-only mode.
    void promote_reader(Client& client, Outputs& out);
    void send_connect_reply(Client& client, Outputs& out);
    void refuse(Client& client, Outputs& out);
    [[nodiscard]] SessionId new_session();
    /// `which` describes the new passwords for the log.
    void begin_rotation(Millis time, std::string_view which, Outputs& out);

    /// This member serves again.
    void resume(Client& client, std::optional<Instant> confirmed_before, Outputs& out);
    /// The clients that are open on the former lease wait for their revalidation after all.
    void end_former_lease();
    void drop_unproven(bool connecting_too, Outputs& out);
    void close_expired_waiters(Outputs& out);
    void begin_read_only(Outputs& out);
    void end_read_only(Outputs& out);

    CoreContext core_;
    const MemberRole& role_;
    RequestRouter& router_;
    ConnectionTable& connections_;
    Availability& availability_;
    Limiter& limiter_;
    const ClientCredentials& credentials_;
    RequestOrder& order_;
    Replies& replies_;
    session::IdSource session_ids_;
    session::Passwords passwords_;
    session::PasswordRotation rotation_;
    Instant next_expiry_check_{};                  // of close_expired_waiters()
    std::set<ConnectionId> on_former_lease_;       // open, although their revalidation is not answered yet
    Instant former_lease_until_ = Instant::max();  // the earliest end for any of them
};

}  // namespace zabd::core
