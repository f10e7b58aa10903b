// The clients of this server: their connections, and their requests in order.
//
// This class passes each frame forward through three stages. Each stage owns one queue of the client, and calls no
// earlier stage: it wakes the client in the Scheduler, or closes it in Replies, and this class does the rest.
//
//   admit     Admission      Client::held      when the frame may run: lease, buffer, credit, rate limit
//   execute   RequestOrder   Client::pending   in which order the requests that pass the Dispatcher are answered
//   reply     Replies        Client::unsent    replies, watch events, and the end of the connection
//
// Rules     A client counts as heard while this server chooses not to read from it.
// Order     Submitting a write gives zab an input, so this class may be called again before the submission returns. The
//           nested call may close the client, but references to the Client stay valid: only ClientClosed and
//           release_closed() remove it.
#pragma once

#include "core/clients/admission.hpp"
#include "core/clients/audit.hpp"
#include "core/clients/authentication.hpp"
#include "core/clients/availability.hpp"
#include "core/clients/client_image.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/client_watches.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/dispatcher.hpp"
#include "core/clients/handshakes.hpp"
#include "core/clients/limiter.hpp"
#include "core/clients/lock_queues.hpp"
#include "core/clients/lookups.hpp"
#include "core/clients/reads.hpp"
#include "core/clients/replies.hpp"
#include "core/clients/request_order.hpp"
#include "core/clients/scheduler.hpp"
#include "core/clients/time_sharing.hpp"
#include "core/context.hpp"
#include "core/ensemble/request_router.hpp"
#include "core/feeds/subtree_requests.hpp"
#include "core/inputs.hpp"
#include "core/inspect/loads.hpp"
#include "core/outputs.hpp"
#include "znode/event_replay_buffer.hpp"
#include "znode/watches.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace zabd::core {

class Clients {
public:
    /// The references outlive this.
    Clients(const CoreContext& core, PipelineThrottle throttle, const MemberRole& role, RequestRouter& router);
    /// The parts refer to each other.
    Clients(const Clients&) = delete;

    void on(const ClientOpened& opened, Outputs& out);
    void on(const Lookup& lookup, Outputs& out);
    void on(const EndLookupWait& end, Outputs& out);
    void on(const ClientCertificate& certificate, Outputs& out);
    /// kNone: an ordinary request was answered or submitted, which unblocks nothing else. This is the usual case.
    enum class FollowUpWork : std::uint8_t { kNone, kAny };
    FollowUpWork on(const ClientFrame& frame, Outputs& out);
    void on(const SaslTokenChecked& checked, Outputs& out);
    void on(const SentToClient& sent, Outputs& out);
    void on(const SendBufferUse& use, Outputs& out);
    void on(const SendBuffersFull& buffers, Outputs& out);
    void on(const HotRestarting& restart, Outputs& out);
    void on(const ClientUnread& unread, Outputs& out);
    void on(const ClientClosed& closed, Outputs& out);
    void on(const ClientInherited& inherited, Outputs& out);
    void on(const ResetStatistics& reset, Outputs& out);

    /// The sync for a token has ended (Authentication::take_unchecked()).
    void finish_login(ConnectionId connection, bool passed, Outputs& out);

    // --- the state changes ---
    /// Call it before applied(), and also during recovery.
    void remember_events(const Applied& applied);
    /// Queues the watch events, and replies to the client that sent the request.
    void applied(const Applied& applied, Outputs& out);
    /// A leader's snapshot has replaced the state, so transactions were skipped.
    void state_replaced(Outputs& out);

    // --- time, and deferred work ---
    void time_passed(Outputs& out);
    /// Serves clients in turn while the step has work left.
    void serve_clients(Outputs& out);
    /// The same, unless clients were left over the last time: those wait for RunDeferredWork.
    /// True: all were served, which may have woken others, so call it again.
    [[nodiscard]] bool serve_woken_clients(Outputs& out);
    [[nodiscard]] bool has_work() const { return sharing_.has_turns() || watches_.has_work(); }
    [[nodiscard]] Unfinished unfinished() const;

    /// After each input, last: frees what the stages keep for connections that were closed.
    void release_closed(Outputs& out);

    // --- the parts that the core drives itself ---
    [[nodiscard]] Handshakes& handshakes() { return handshakes_; }
    [[nodiscard]] Authentication& authentication() { return authentication_; }
    [[nodiscard]] ClientCredentials& credentials() { return credentials_; }
    [[nodiscard]] RequestOrder& order() { return order_; }
    [[nodiscard]] Replies& replies() { return replies_; }
    [[nodiscard]] ClientWatches& watches() { return watches_; }
    [[nodiscard]] TimeSharing& time_sharing() { return sharing_; }
    [[nodiscard]] Feeds& feeds() { return feeds_; }
    [[nodiscard]] Snapshots& snapshots() { return snapshots_; }

    // --- queries ---
    [[nodiscard]] const Handshakes& handshakes() const { return handshakes_; }
    [[nodiscard]] const ClientCredentials& credentials() const { return credentials_; }
    [[nodiscard]] const Replies& replies() const { return replies_; }
    [[nodiscard]] const ConnectionTable& connections() const { return connections_; }
    /// So many of the connections are lookups.
    [[nodiscard]] std::size_t lookups() const { return lookups_.count(); }
    /// nullopt: it has a request in flight, or its session is just being opened or closed.
    [[nodiscard]] std::optional<ClientImage> image_of(ConnectionId connection) const;
    [[nodiscard]] const znode::Watches& watch_table() const { return watch_table_; }
    [[nodiscard]] LockDelay& lock_delay() { return lock_delay_; }
    [[nodiscard]] const LockDelay& lock_delay() const { return lock_delay_; }
    [[nodiscard]] const znode::LimitRules& limit_rules() const { return limiter_.rules(); }
    /// Requests that are not answered yet.
    [[nodiscard]] std::size_t outstanding() const { return admission_.frames_held() + order_.pending(); }
    /// See Inspector::write_bytes().
    [[nodiscard]] std::size_t write_bytes() const;
    [[nodiscard]] const Loads& loads() const { return loads_; }
    [[nodiscard]] const TenantQueries& tenant_queries() const { return tenant_queries_; }
    [[nodiscard]] const session::ReadOnlyMode& read_only() const { return availability_.read_only(); }
    [[nodiscard]] bool backlogged() const { return availability_.backlogged(); }
    void check_invariants() const;

private:
    /// True: the client wants another turn.
    [[nodiscard]] bool serve_client(Client& client, Outputs& out);
    void wake_if_waiting(Client& client);
    void queue_lock_events(Zxid before);
    /// The client is alive, although none of its requests is executed.
    void keep_alive(Client& client, Outputs& out);
    void keep_paused_alive(Outputs& out);

    CoreContext core_;
    PipelineThrottle throttle_;
    const MemberRole& role_;
    const RequestRouter& router_;
    std::string narrowed_;  // the last frame of a client with WideXids

    // Each part refers only to those before it.
    ConnectionTable connections_;
    Scheduler scheduler_;
    znode::Watches watch_table_;
    LockDelay lock_delay_;
    Replies replies_;
    Audit audit_;
    Loads loads_;
    TenantQueries tenant_queries_;
    Limiter limiter_;
    ClientWatches watches_;
    LockQueues lock_queues_;
    znode::EventReplayBuffer replay_buffer_;
    Feeds feeds_;
    Snapshots snapshots_;
    SubtreeRequests subtrees_;
    Reader reader_;
    Lookups lookups_;
    Availability availability_;
    ClientCredentials credentials_;
    Authentication authentication_;
    RequestOrder order_;
    Handshakes handshakes_;
    Dispatcher dispatcher_;
    Admission admission_;
    TimeSharing sharing_;

    bool turns_left_over_ = false;  // when serve_clients() last ended
    bool events_late_ = false;      // in the turns since then
    Instant keep_alive_at_{};
};

}  // namespace zabd::core
