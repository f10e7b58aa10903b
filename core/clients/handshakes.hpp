// Decides which session a connection gets, and whether it keeps it.
//
//   kNew ──► kOpening ─────┐     a new session: its createSession is in flight
//     ├────► kValidating ──┤     a reconnect: the leader is asked whether the session is open
//     └────────────────────┤     read-only mode: nobody is asked
//                          ▼
//         kResuming ◄──► kOpen   the leader confirms that the session is still open, and ours
//
// A reader of read_only_mode.hpp that reconnects goes from kValidating to kOpening. Every phase may end in kClosing.
//
// Reply     A connection gets one connect reply at most. If that names a session, the connection owns it.
// Owner     Before the leader is asked about a reconnect, the session's former owner on this server is closed. A wrong
//           password closes only the connection that gave it. Resuming takes a session from nobody.
// Ids       A new session has an id that is neither open nor being opened.
//
// Failover: without a leader, only writes that turn out to be committed are answered. Connections stay, and what
// clients send is kept in order. Once this server serves again:
//   1. It closes the connections whose sessions may have been attached elsewhere meanwhile (hazard Z-66). Where the
//      history has a record of that, it has done so while applying it. If records may be missing, because a leader
//      since wrote none or a snapshot has skipped them, it closes all.
//   2. It asks the leader about every other session that is connected here (or itself, if it leads). The question takes
//      a session from nobody. For a dormant session it waits until the client is heard again.
//   3. For each session that is still open and ours it submits the writes again, in order, that it had submitted and
//      not seen applied. Such a write is in no history and never will be: this server has the new leader's whole
//      history; what reached the same leader over an earlier link was committed before it answered (2); and it takes
//      nothing more from that link (hazard Z-44). RequestOrder bounds how often.
//   4. Then it handles the frames that were kept.
// Frames are also kept while a leader is there but does not confirm this server. availability.hpp says when that is,
// and when connections are closed. In read-only mode, clients that accept it may connect again to read after
// Options::hold_max.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/clients/availability.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/replies.hpp"
#include "core/clients/request_order.hpp"
#include "core/clients/tenants.hpp"
#include "core/context.hpp"
#include "core/ensemble/request_router.hpp"
#include "core/outputs.hpp"
#include "session/credentials.hpp"
#include "session/password_rotation.hpp"
#include "session/passwords.hpp"
#include "wire/connect.hpp"

#include <string_view>

namespace zabd::core {

class Handshakes {
public:
    /// The references outlive this.
    Handshakes(const CoreContext& core, const MemberRole& role, RequestRouter& router, ConnectionTable& connections,
               Availability& availability, Tenants& tenants, RequestOrder& order, Replies& replies);

    /// Determines which session ids are free. Call it before the first client, and with each new leader.
    void begin_session_ids();

    /// The client's first frame has arrived. Reads its timeout and session, which decide how long it may wait.
    void preview(Client& client, std::string_view frame) const;
    /// Executes that frame.
    void handle(Client& client, std::string_view frame, Outputs& out);
    /// The client's createSession was applied at `zxid`.
    void session_created(Client& client, Zxid zxid, Outputs& out);

    /// The client has given a sign of life.
    void note_heard(Client& client, Outputs& out) {
        if (client.phase == Client::Phase::kOpen && needs_confirmation(client)) ask_leader(client, out);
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
    /// The member has just begun to serve. Ends read-only mode, and does steps 1 and 2.
    void leader_found(AttachmentsSeen seen, Outputs& out);
    /// A leader's snapshot has replaced the state, so transactions were skipped.
    void state_replaced(Outputs& out);
    /// Closes the clients whose wait has expired, or begins read-only mode.
    void time_passed(Outputs& out);
    /// Resumes the clients that have waited for the leader, if they can be served now.
    void resume_waiting(Outputs& out);

private:
    /// The leader may be about to expire a session that was silent for so long, before our next report reaches it.
    [[nodiscard]] bool needs_confirmation(const Client& client) const {
        return core_.now.monotonic - client.heard > client.timeout / 2 && role_.serving() && !role_.leads() &&
               role_.records_attachments();
    }
    /// The session was attached at another member after this client had connected here.
    [[nodiscard]] bool has_moved(SessionId session, const Client& client) const {
        return core_.sessions().attachments().elsewhere(session, core_.options.zab.self, client.attached_at);
    }
    /// Asks the leader, which may be this server, about the client's session. Its frames wait for the answer.
    void ask_leader(Client& client, Outputs& out);
    void open_session(Client& client, Outputs& out);
    void create_session(Client& client, Outputs& out);
    void reattach(Client& client, const wire::ConnectRequest& request, Outputs& out);
    void open_read_only(Client& client, const wire::ConnectRequest& request, Outputs& out);
    /// `valid`: the leader says that the client's session is open.
    void validated(Client& client, bool valid, Outputs& out);
    void attach(Client& client, bool valid, Outputs& out);
    /// The leader does not know the client's session, which is a reader's.
    void promote_reader(Client& client, Outputs& out);
    void send_connect_reply(Client& client, Outputs& out);
    void refuse(Client& client, Outputs& out);
    [[nodiscard]] SessionId new_session();
    /// `which` describes the new passwords for the log.
    void begin_rotation(Millis time, std::string_view which, Outputs& out);

    /// This member serves again.
    void resume(Client& client, Outputs& out);
    void drop_unproven(bool connecting_too, Outputs& out);
    void close_expired_waiters(Outputs& out);
    void begin_read_only(Outputs& out);
    void end_read_only(Outputs& out);

    CoreContext core_;
    const MemberRole& role_;
    RequestRouter& router_;
    ConnectionTable& connections_;
    Availability& availability_;
    Tenants& tenants_;
    RequestOrder& order_;
    Replies& replies_;
    session::IdSource session_ids_;
    session::Passwords passwords_;
    session::PasswordRotation rotation_;
    Instant next_expiry_check_{};  // of close_expired_waiters()
};

}  // namespace zabd::core
