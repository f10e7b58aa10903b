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
#include "core/clients/client_state.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/disconnector.hpp"
#include "core/clients/passwords.hpp"
#include "core/clients/read_only_mode.hpp"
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
    /// They outlive this.
    struct Parts {
        Member& member;
        ConnectionTable& connections;
        Disconnector& disconnector;
        ReadOnlyMode& read_only;
        const Passwords& passwords;
        RequestOrder& order;
        Tenants& tenants;
        Replies& replies;
    };
    Handshakes(const CoreContext& core, const Parts& parts);

    /// Before the first client, and with each new leader: which session ids are free.
    void begin_session_ids();

    /// The client's first frame has arrived. Notes what decides how long the frame may wait.
    void preview(Client& client, std::string_view frame) const;
    /// Executes that frame.
    void handle(Client& client, std::string_view frame, Outputs& out);
    /// The client's createSession was applied at `zxid`.
    void session_created(Client& client, Zxid zxid, Outputs& out);

    /// Asks the leader, which may be this server, about the client's session. Its frames wait for the answer.
    void ask_leader(Client& client, Outputs& out);
    void use_answers(Outputs& out);

private:
    void open_session(Client& client, Outputs& out);
    void create_session(Client& client, Outputs& out);
    void reattach(Client& client, const wire::ConnectRequest& request, Outputs& out);
    void open_read_only(Client& client, const wire::ConnectRequest& request, Outputs& out);
    /// `valid`: the leader says that the client's session is open.
    void validated(Client& client, bool valid, Outputs& out);
    void attach(Client& client, bool valid, Outputs& out);
    /// The leader does not know the client's session, which is a reader's.
    void promote_reader(Client& client, Outputs& out);
    void greet(Client& client, Outputs& out);
    void refuse(Client& client, Outputs& out);
    [[nodiscard]] SessionId new_session();

    CoreContext core_;
    Parts parts_;
    session::IdSource session_ids_;
};

}  // namespace zabd::core
