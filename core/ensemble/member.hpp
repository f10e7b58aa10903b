// This server as a member of its ensemble: its role, its links to the other servers, and what a learner asks its
// leader.
//
// Leader    proposes the writes of its own clients and those that learners forward; answers learners' syncs and their
//           questions about sessions.
// Learner   forwards its clients' writes and syncs, reports which sessions are alive, and asks the leader before a
//           client takes up a session again.
// Alone     a standalone server is an ensemble of one: it leads, and has nobody to ask.
// Clients   their side (client_sessions.hpp) calls this one. The other way there are only the functions of
//           ClientsSide.
#pragma once

#include "base/ring.hpp"
#include "core/context.hpp"
#include "core/ensemble/attachments.hpp"
#include "core/ensemble/learners.hpp"
#include "core/ensemble/local_sessions.hpp"
#include "core/ensemble/peers.hpp"
#include "core/ensemble/shared_sessions.hpp"
#include "core/ensemble/syncs.hpp"
#include "core/inspect/inspect.hpp"
#include "core/outputs.hpp"
#include "wire/txns.hpp"

#include <cstddef>
#include <deque>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::core {

/// What a member must know of its clients, and tell them.
struct ClientsSide {
    /// kNone: the connection has gone.
    std::function<SessionId(ConnectionId)> session_of;
    /// The session's client has connected to another server.
    std::function<void(SessionId, Outputs&)> session_moved;
    /// The leader has refused this write without a transaction.
    std::function<void(SessionId, Xid, wire::ErrorCode, Outputs&)> write_refused;
};

/// What a member that begins to serve knows of the attachments since it last served.
enum class AttachmentsSeen : std::uint8_t {
    kAll,
    kNotAll,       // a leader in between, or the present one, records none
    kNeverServed,  // the present leader records them
};

class Member {
public:
    Member(const CoreContext& core, ClientsSide clients);

    // --- inputs from other servers; those that are for zab alone do not come here ---
    void on(const PeerOpened& opened, Outputs& out) { peers_.on(opened, out); }
    void on(const PeerBytes& bytes, Outputs& out) { peers_.on(bytes, out); }
    void on(const PeerClosed& closed, Outputs& out) { peers_.on(closed, out); }
    void on(const ElectionFrame& frame, Outputs& out);
    void on(const FilesChecked& checked, Outputs&) { damaged_ = checked.damaged; }
    void on(const Inherited& inherited, Outputs& out);

    // --- outputs of zab, but for the pipeline's share and RoleChanged ---
    void carry_out(zab::DialLeader& dial, Outputs& out) { out.items.emplace_back(dial); }
    void carry_out(zab::OpenSnapshot& open, Outputs& out) { out.items.emplace_back(open); }
    void carry_out(zab::StreamSnapshot& stream, Outputs& out) { out.items.emplace_back(stream); }
    void carry_out(zab::MembersChanged& changed, Outputs& out) { out.items.emplace_back(changed); }
    void carry_out(zab::CloseLink& close, Outputs& out) { peers_.close(close.link, std::move(close.reason), out); }
    void carry_out(zab::DropSnapshot&, Outputs& out) { peers_.drop_snapshot(out); }
    void carry_out(zab::SendPacket& send, Outputs& out);
    void carry_out(zab::SendNotification& send, Outputs& out);
    void carry_out(zab::SendReport& send, Outputs& out);
    void carry_out(zab::DistrustData& verdict, Outputs& out) { out.items.emplace_back(std::move(verdict)); }
    void carry_out(zab::ReceiveSnapshot& receive, Outputs& out);
    void carry_out(zab::InstallSnapshot& install, Outputs& out);
    void carry_out(zab::AnswerPing& ping, Outputs& out);
    void carry_out(zab::PacketForCore& packet, Outputs& out);
    void carry_out(zab::Confirmed& confirmed, Outputs& out);
    void carry_out(zab::LearnerChanged& changed, Outputs& out);
    void carry_out(zab::Unserved& unserved, Outputs& out);
    void carry_out(zab::Alarm& alarm, Outputs& out);
    void carry_out(zab::Note& note, Outputs& out);

    // --- the role ---
    /// Before the first one: nothing is served yet.
    void start();
    void stop_serving();
    void change_role(const zab::RoleChanged& changed, Outputs& out);
    [[nodiscard]] AttachmentsSeen begin_serving();
    /// Whether requests are answered, as far as the role goes.
    [[nodiscard]] bool serving() const { return serving_; }
    [[nodiscard]] bool has_served() const { return epoch_served_ != 0; }
    [[nodiscard]] Instant unserved_since() const { return unserved_since_; }
    /// Valid while we serve.
    [[nodiscard]] bool leads() const { return role_ == zab::Role::kLeading; }
    /// Reads can be answered now, as far as the role goes.
    [[nodiscard]] bool available() const;
    /// Writes can be proposed or forwarded now.
    [[nodiscard]] bool takes_writes() const { return available() && (!leads() || core_.pipeline.may_prepare()); }

    // --- for clients ---
    /// Proposes a write if we lead, else forwards it to the leader.
    void submit(const Asker& asker, wire::OpCode op, std::string_view body, Outputs& out);
    /// Writes submitted here and not applied yet, whether or not their clients are still connected.
    [[nodiscard]] std::size_t in_flight() const {
        return std::max(core_.pipeline.in_flight().size(), forwarded_.size());
    }
    /// Whether the log has room for a write of so many bytes. A learner leaves that to its leader, until both disks are
    /// full: each refusal of a forwarded write uses up some of their reserves.
    [[nodiscard]] bool has_room_for(wire::OpCode op, std::size_t bytes) const;

    void touch(SessionId session, Millis timeout) { sessions_.touch(session, timeout, core_.now.monotonic); }
    /// Our leader records attachments, and understands claims.
    [[nodiscard]] bool records_attachments() const { return core_.zab().recorded().first != 0; }
    [[nodiscard]] bool may_follow_zookeeper() const {
        return !leads() && core_.zab().hard_state().mixed() && !records_attachments();
    }
    [[nodiscard]] bool attached_elsewhere(SessionId session, Zxid since) const {
        return attachments_.elsewhere(session, core_.options.server, since);
    }
    /// Asks the leader, which may be this server, whether the session is open and ours; next_validity() returns its
    /// answer.
    void ask_validity(wire::Revalidation question, ConnectionId connection, Outputs& out);
    [[nodiscard]] std::optional<SharedSessions::Answer> next_validity() {
        return sessions_.next_answer(core_.zxid_applied());
    }

    [[nodiscard]] Syncs& syncs() { return syncs_; }
    /// Asks the leader to confirm the next group of syncs, unless there is none or a question is on its way.
    void ask_sync(Outputs& out);

    // --- as time goes on ---
    void applied(const wire::TxnHeader& header, Outputs& out);
    void state_replaced() { attachments_.clear(); }
    void note_election();
    void review_if_due(Outputs& out);
    /// Handles requests of learners that came while nothing could be proposed, or while the step had no work left.
    void handle_deferred(Outputs& out);
    [[nodiscard]] bool has_deferred() const { return !deferred_.empty() && takes_writes(); }
    void answer_learners(Outputs& out);
    /// Call when all requests are handled that waited while nothing could be proposed.
    void note_requests_handled() { changing_members_ = changing_members_ && core_.zab().members().proposed(); }
    /// Leader: for the expiry of sessions.
    [[nodiscard]] SharedSessions& sessions() { return sessions_; }
    [[nodiscard]] const SharedSessions& sessions() const { return sessions_; }

    // --- for who looks in ---
    [[nodiscard]] std::size_t syncs_pending() const { return syncs_.waiting() + learners_.syncs_queued(); }
    [[nodiscard]] std::vector<LearnerView> learners() const;

private:
    void begin_looking();
    void count_served();
    void send_election(ServerId to, std::string_view notification, Outputs& out) const;
    void pop_forwarded();
    void count_applied(const wire::TxnHeader& header);

    // Learner (forwarding.cpp).
    void forward(const Asker& asker, wire::OpCode op, std::string_view body, Outputs& out);
    void handle_refusal(std::string_view txn, Outputs& out);
    void handle_answer(const zab::PacketForCore& from, Outputs& out);

    // Leader (forwarding.cpp).
    void propose(const Asker& asker, wire::OpCode op, std::string_view body, Outputs& out);
    void handle_question(const zab::PacketForCore& from, Outputs& out);
    void handle_touches(const zab::PacketForCore& from);
    void handle_revalidation(const zab::PacketForCore& from, Outputs& out);
    [[nodiscard]] bool grant(const wire::Revalidation& question, ServerId member, Outputs& out);
    void handle_forwarded(const zab::PacketForCore& from, Outputs& out);
    [[nodiscard]] wire::ErrorCode refusal_of(const wire::ForwardedRequest& request, const zab::PacketForCore& from);

    // Leader (reconfig.cpp).
    void propose_reconfig(const Asker& asker, std::string_view body, Outputs& out);

    CoreContext core_;
    ClientsSide clients_;
    Peers peers_;
    SharedSessions sessions_;
    Attachments attachments_;
    LocalSessions local_sessions_;
    Syncs syncs_;
    Learners learners_;

    zab::Role role_ = zab::Role::kLooking;
    bool serving_ = false;
    LinkId leader_link_ = LinkId::kNone;
    Instant unserved_since_;
    Epoch epoch_served_ = 0;  // the last one, by this process or the one whose place it has taken
    Instant review_at_;
    bool leader_refuses_ = false;  // the last write in the history was refused for want of room
    bool damaged_ = false;         // our files are
    bool looking_ = false;         // no leader is known
    Instant looking_since_;
    Instant leader_known_at_;

    bool changing_members_ = false;  // leader: requests that it handles now came before its last reconfig was committed
    Zxid sync_bound_;  // leader: what was proposed when it asked its quorum for the confirmation under way
    std::deque<zab::PacketForCore> deferred_;  // leader: while nothing could be proposed. Our own have no link
    /// Learner: requests that the leader has and whose transactions have not come. They come in this order. One
    /// that will get none has no session.
    Ring<std::pair<SessionId, Xid>> forwarded_;
};

}  // namespace zabd::core
