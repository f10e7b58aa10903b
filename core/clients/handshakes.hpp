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
#pragma once

#include "base/ids.hpp"
#include "core/clients/availability.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/passwords.hpp"
#include "core/clients/replies.hpp"
#include "core/clients/request_order.hpp"
#include "core/clients/tenants.hpp"
#include "core/context.hpp"
#include "core/ensemble/member.hpp"
#include "core/outputs.hpp"
#include "session/credentials.hpp"
#include "wire/connect.hpp"

#include <string_view>

namespace zabd::core {

class Handshakes {
public:
    /// The references outlive this.
    Handshakes(const CoreContext& core, Member& member, ConnectionTable& connections, Availability& availability,
               const Passwords& passwords, Tenants& tenants, RequestOrder& order, Replies& replies);

    /// Before the first client, and with each new leader: which session ids are free.
    void begin_session_ids();

    /// The client's first frame has arrived. Notes what decides how long the frame may wait.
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
    /// This member serves again.
    void resume(Client& client, Outputs& out);
    void handle_revalidations(Outputs& out);

private:
    /// The leader may be about to expire a session that was silent for so long, before our next report reaches it.
    [[nodiscard]] bool needs_confirmation(const Client& client) const {
        return core_.now.monotonic - client.heard > client.timeout / 2 && member_.serving() && !member_.leads() &&
               member_.records_attachments();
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

    CoreContext core_;
    Member& member_;
    ConnectionTable& connections_;
    Availability& availability_;
    const Passwords& passwords_;
    Tenants& tenants_;
    RequestOrder& order_;
    Replies& replies_;
    session::IdSource session_ids_;
};

}  // namespace zabd::core
