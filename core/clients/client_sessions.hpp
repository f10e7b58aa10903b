// The clients of this server: their connections, the sessions they open or take up again, and their requests in order.
//
// Order     a session's requests are answered in the order in which it sent them. Writes are submitted on arrival, so
//           many are in flight; a read waits for the writes before it, and sees no later one (client_state.hpp,
//           Waiting).
// Writes    are answered by one rule in all roles: when a transaction is applied and its session is connected here, it
//           answers the write at the front of that client's queue, if the xid is the same and the write was asked for
//           after the client connected.
// Waiting   without a leader connections stay, and what clients send is kept in order (resuming.cpp).
// Pacing    a frame is executed when it arrives, or else held until pacing.hpp lets it, in the client's turn.
// Events    enter a connection's output before any reply that could show the change.
//
// client_sessions.cpp   connections, and the sessions they open or take up again
// requests.cpp          requests, their order, their answers
// taking_turns.cpp      frames that are held and events that wait: when they are served
// resuming.cpp          what happens to all of this when the leader is lost and when there is one again
// taking_over.cpp       clients that stay connected while another process takes this server's place
#pragma once

#include "core/audit.hpp"
#include "core/clients/authentication.hpp"
#include "core/clients/availability.hpp"
#include "core/clients/backlog.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/client_watches.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/disconnector.hpp"
#include "core/clients/event_history.hpp"
#include "core/clients/event_queues.hpp"
#include "core/clients/lost_writes.hpp"
#include "core/clients/pacing.hpp"
#include "core/clients/password_renewal.hpp"
#include "core/clients/passwords.hpp"
#include "core/clients/read_only_mode.hpp"
#include "core/clients/replies.hpp"
#include "core/clients/tenants.hpp"
#include "core/context.hpp"
#include "core/ensemble/member.hpp"
#include "core/inputs.hpp"
#include "core/inspect/loads.hpp"
#include "core/request.hpp"
#include "session/credentials.hpp"
#include "wire/connect.hpp"
#include "wire/txns.hpp"
#include "znode/watches.hpp"

#include <optional>
#include <string_view>

namespace zabd::core {

class ClientSessions {
public:
    /// `member` outlives this.
    ClientSessions(const CoreContext& core, Member& member);

    void on(const ClientOpened& opened, Outputs& out);
    void on(const ClientCertificate& certificate, Outputs& out);
    /// kNone: an ordinary request was answered or sent on its way, which makes nothing else possible. Most are.
    enum class Sequel : std::uint8_t { kNone, kAny };
    Sequel on(const ClientFrame& frame, Outputs& out);
    void on(const SaslTokenChecked& checked, Outputs& out);
    void on(const SentToClient& sent, Outputs& out);
    void on(const SendBuffersFull& buffers, Outputs&) { pacing_.on(buffers); }
    void on(const HandingOver& handing, Outputs&) { pacing_.on(handing); }
    void on(const ClientClosed& closed, Outputs& out);
    void on(const ClientTakenOver& taken, Outputs& out);
    void on(const ResetStatistics& reset, Outputs& out);

    // --- a transaction was applied ---
    /// First, also during recovery.
    void remember_events(const Applied& applied);
    /// Watchers are due their events, and the client that asked gets its answer.
    /// `expired`: the transaction ends a session that this leader has expired.
    void applied(const Applied& applied, bool expired, Outputs& out);
    /// The leader has refused a write without a transaction.
    void refused(SessionId session, Xid xid, wire::ErrorCode error, Outputs& out);
    /// The session has ended, or its client has connected to another server.
    void disconnect(SessionId session, Outputs& out) { disconnector_.disconnect(session, out); }

    // --- roles, and time (resuming.cpp) ---
    /// Before the first client: which session ids are free.
    void begin_session_ids();
    void leader_lost();
    void leader_found(AttachmentsSeen seen, Outputs& out);
    /// A leader's snapshot has replaced the state, so transactions were skipped.
    void state_replaced(Outputs& out);
    void time_passed(Outputs& out);
    /// Continues what an input has made possible, in two steps: the leader's answers, then frames that were held.
    void use_answers(Outputs& out);
    void take_up_held(Outputs& out);
    /// Answers reads behind syncs that have passed.
    void release_syncs(Outputs& out);

    // --- work that was put off (taking_turns.cpp) ---
    /// Serves clients in turn while the step has work left.
    void take_turns(Outputs& out);
    /// The same, unless clients were left over the last time: those wait for GoOn. True: some were served.
    [[nodiscard]] bool take_new_turns(Outputs& out);
    void remove_dropped_watches() { watches_.remove_dropped(); }
    [[nodiscard]] bool has_work() const { return pacing_.has_turns() || watches_.has_dropped(); }
    [[nodiscard]] Unfinished unfinished() const;

    /// After each input: notices a new key of session passwords.
    void follow_key(Outputs& out);
    [[nodiscard]] bool accepts_former_key() const { return passwords_.accepts_former_key(); }

    // --- for who looks in ---
    [[nodiscard]] const Clients& all() const { return connections_.all(); }
    /// nullopt: it has a request in flight, or its session is just being opened or closed.
    [[nodiscard]] std::optional<ClientImage> image_of(ConnectionId connection) const;
    /// kNone: the session's client is not connected here.
    [[nodiscard]] ConnectionId connection_of(SessionId session) const { return connections_.connection_of(session); }
    /// kNone: the connection has gone.
    [[nodiscard]] SessionId session_of(ConnectionId connection) const { return connections_.session_of(connection); }
    [[nodiscard]] const znode::Watches& watches() const { return watch_table_; }
    [[nodiscard]] const znode::LimitRules& limit_rules() const { return tenants_.rules(); }
    [[nodiscard]] const Backlog& backlog() const { return backlog_; }
    [[nodiscard]] std::uint64_t latency_max() const { return replies_.latency_max(); }
    [[nodiscard]] const Loads& loads() const { return loads_; }
    [[nodiscard]] wire::Password password_of(SessionId session) const { return passwords_.password_of(session); }
    [[nodiscard]] bool read_only() const { return read_only_.active(); }
    void check_invariants() const;

private:
    // --- connections and sessions (client_sessions.cpp) ---
    void dispatch(Client& client, std::string_view frame, Instant since, Outputs& out);
    void handshake(Client& client, std::string_view frame, Outputs& out);
    void open_session(Client& client, Outputs& out);
    void create_session(Client& client, Outputs& out);
    void reattach(Client& client, const wire::ConnectRequest& request, Outputs& out);
    void open_read_only(Client& client, const wire::ConnectRequest& request, Outputs& out);
    /// `valid`: the leader says that the client's session is open.
    void validated(Client& client, bool valid, Outputs& out);
    void attach(Client& client, bool valid, Outputs& out);
    void greet(Client& client, Outputs& out);
    void refuse(Client& client, Outputs& out);
    /// False: the session has ended.
    [[nodiscard]] bool touch(Client& client);
    [[nodiscard]] SessionId new_session();

    // --- requests (requests.cpp) ---
    void handle_request(Client& client, std::string_view frame, Instant since, Outputs& out);
    void handle_read(Client& client, const Request& request, Outputs& out);
    void handle_write(Client& client, const Request& request, Outputs& out);
    void handle_write_read_only(Client& client, const Request& request, Outputs& out);
    void refuse_write(Client& client, const Request& request, wire::ErrorCode error, Outputs& out);
    void refuse_unknown(Client& client, const Request& request, Outputs& out);
    void submit(Client& client, const wire::RequestHeader& header, std::string_view body, Outputs& out);
    void answer_write(const wire::TxnHeader& header, Outputs& out);
    void answer_read(Client& client, const Request& request, Outputs& out);
    /// False: the step has no work left for the rest.
    [[nodiscard]] bool answer_turns(Client& client, Outputs& out);
    void answer_turn(Client& client, Outputs& out);

    // --- frames that are held, and events that wait (taking_turns.cpp) ---
    /// Executes the frame, or holds it.
    [[nodiscard]] Sequel receive(Client& client, std::string_view frame, Outputs& out);
    [[nodiscard]] bool may_overtake(Client& client, std::string_view frame, Outputs& out);
    /// True: it wants another turn.
    [[nodiscard]] bool take_turn(Client& client, Outputs& out);

    // --- frames that wait for a leader, or for their session (resuming.cpp) ---
    void resume(Client& client, Outputs& out);
    void take_up(Client& client, Outputs& out);
    [[nodiscard]] bool submit_lost(Client& client, Outputs& out);
    void drop_unproven(bool connecting_too, Outputs& out);
    void drop_suspect(Outputs& out);
    void turn_away_waiting(Outputs& out);
    void begin_read_only(Outputs& out);
    void end_read_only(Outputs& out);

    CoreContext core_;
    Member& member_;
    LostWrites lost_writes_;
    Backlog backlog_;
    Replies replies_;
    Audit audit_;
    ConnectionTable connections_;
    znode::Watches watch_table_;
    Tenants tenants_;
    ClientWatches watches_;
    EventQueues events_;
    Pacing pacing_;
    EventHistory event_history_;
    Loads loads_{core_};
    session::IdSource session_ids_;
    Disconnector disconnector_;
    ReadOnlyMode read_only_;
    Availability availability_;
    Passwords passwords_;
    PasswordRenewal renewal_;
    Authentication authentication_;

    Instant turn_away_at_{};  // when to look for clients that have waited enough
    bool turns_left_over_ = false;
};

}  // namespace zabd::core
