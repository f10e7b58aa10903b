// The clients of this server: their connections, their sessions, and their requests in order.
//
// This class owns the parts below, and hands them the core's inputs. A part calls only parts in lower rows.
//
//   Dispatcher, Resuming   when a frame is executed, and by whom; the loss and return of the leader
//   Handshakes             which session a connection gets, and whether it keeps it
//   RequestOrder           the order in which a client's requests are submitted and answered
//   Disconnector           the end of a connection
//   Authentication, Passwords, PasswordRenewal, Availability, Pacing, Backlog, ClientWatches, EventQueues
//   ConnectionTable, ReadOnlyMode, Tenants, Replies, EventHistory, Audit, Loads
//
// Owner     A session is owned by one connection at most (connection_table.hpp), and only that one is answered.
// Order     A session's requests are answered in the order in which it sent them (request_order.hpp). Pings and logins
//           are answered at once.
// Nesting   Submitting a write gives zab an input, so this class may be called again before the submission returns.
//           That may close the client, but references to it stay valid: only ClientClosed removes a Client.
#pragma once

#include "core/audit.hpp"
#include "core/clients/authentication.hpp"
#include "core/clients/availability.hpp"
#include "core/clients/backlog.hpp"
#include "core/clients/client_image.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/client_watches.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/disconnector.hpp"
#include "core/clients/dispatcher.hpp"
#include "core/clients/event_history.hpp"
#include "core/clients/event_queues.hpp"
#include "core/clients/handshakes.hpp"
#include "core/clients/pacing.hpp"
#include "core/clients/password_renewal.hpp"
#include "core/clients/passwords.hpp"
#include "core/clients/read_only_mode.hpp"
#include "core/clients/replies.hpp"
#include "core/clients/request_order.hpp"
#include "core/clients/resuming.hpp"
#include "core/clients/tenants.hpp"
#include "core/context.hpp"
#include "core/ensemble/member.hpp"
#include "core/inputs.hpp"
#include "core/inspect/loads.hpp"
#include "core/outputs.hpp"
#include "wire/error_codes.hpp"
#include "znode/watches.hpp"

#include <cstdint>
#include <optional>

namespace zabd::core {

class ClientSessions {
public:
    /// `member` outlives this.
    ClientSessions(const CoreContext& core, Member& member);
    /// The parts refer to each other.
    ClientSessions(const ClientSessions&) = delete;

    void on(const ClientOpened& opened, Outputs& out);
    void on(const ClientCertificate& certificate, Outputs& out);
    using Sequel = Dispatcher::Sequel;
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
    void refused(SessionId session, Xid xid, wire::ErrorCode error, Outputs& out) {
        order_.refused(session, xid, error, out);
    }
    /// The session has ended, or its client has connected to another server.
    void disconnect(SessionId session, Outputs& out) { disconnector_.disconnect(session, out); }

    // --- roles, and time ---
    /// Before the first client: which session ids are free.
    void begin_session_ids() { handshakes_.begin_session_ids(); }
    void leader_lost() { resuming_.leader_lost(); }
    void leader_found(AttachmentsSeen seen, Outputs& out) { resuming_.leader_found(seen, out); }
    /// A leader's snapshot has replaced the state, so transactions were skipped.
    void state_replaced(Outputs& out);
    void time_passed(Outputs& out);
    /// Continues what an input has made possible, in two steps: the leader's answers, then frames that were held.
    void use_answers(Outputs& out) { handshakes_.use_answers(out); }
    void take_up_held(Outputs& out);
    /// Answers reads behind syncs that have passed.
    void release_syncs(Outputs& out) { order_.release_syncs(out); }

    // --- work that was put off ---
    /// Serves clients in turn while the step has work left.
    void take_turns(Outputs& out);
    /// The same, unless clients were left over the last time: those wait for GoOn. True: some were served.
    [[nodiscard]] bool take_new_turns(Outputs& out);
    void remove_dropped_watches() { watches_.remove_dropped(); }
    [[nodiscard]] bool has_work() const { return pacing_.has_turns() || watches_.has_dropped(); }
    [[nodiscard]] Unfinished unfinished() const;

    /// After each input: notices a new key of session passwords.
    void follow_key(Outputs& out);

    // --- for who looks in ---
    [[nodiscard]] const ConnectionTable& connections() const { return connections_; }
    /// nullopt: it has a request in flight, or its session is just being opened or closed.
    [[nodiscard]] std::optional<ClientImage> image_of(ConnectionId connection) const;
    [[nodiscard]] const znode::Watches& watches() const { return watch_table_; }
    [[nodiscard]] const znode::LimitRules& limit_rules() const { return tenants_.rules(); }
    [[nodiscard]] const Backlog& backlog() const { return backlog_; }
    [[nodiscard]] std::uint64_t latency_max() const { return replies_.latency_max(); }
    [[nodiscard]] const Loads& loads() const { return loads_; }
    [[nodiscard]] const Passwords& passwords() const { return passwords_; }
    [[nodiscard]] bool read_only() const { return read_only_.active(); }
    void check_invariants() const;

private:
    CoreContext core_;
    const Member& member_;

    // Each part refers only to those before it.
    ConnectionTable connections_;
    ReadOnlyMode read_only_;
    Backlog backlog_;
    Replies replies_;
    Audit audit_;
    Loads loads_;
    znode::Watches watch_table_;
    Tenants tenants_;
    ClientWatches watches_;
    EventQueues events_;
    EventHistory event_history_;
    Pacing pacing_;
    Availability availability_;
    Passwords passwords_;
    PasswordRenewal renewal_;
    Authentication authentication_;
    Disconnector disconnector_;
    RequestOrder order_;
    Handshakes handshakes_;
    Dispatcher dispatcher_;
    Resuming resuming_;
};

}  // namespace zabd::core
