// This server as a member of its ensemble: its role, its links to the other servers, and what a learner asks its
// leader.
//
// Role      member_role.hpp says in which role this server serves. A request goes to one of two parts by that role.
// Leader    proposes the writes of its own clients and those that learners forward; answers learners' syncs and their
//           questions about sessions (leader_requests.hpp).
// Learner   forwards its clients' writes and syncs, reports which sessions are alive, and asks the leader before a
//           client resumes a session (forwarding.hpp).
// Between   two roles nothing is in flight: proposals, forwarded writes, syncs and questions are forgotten when this
//           server stops serving. What is known of sessions from applied transactions stays.
// Alone     a standalone server is an ensemble of one: it leads, and has nobody to ask.
// Clients   their side (client_sessions.hpp) calls this one. The other way there is only ClientCallbacks.
#pragma once

#include "core/context.hpp"
#include "core/ensemble/election_messages.hpp"
#include "core/ensemble/forwarding.hpp"
#include "core/ensemble/leader_requests.hpp"
#include "core/ensemble/member_role.hpp"
#include "core/ensemble/peers.hpp"
#include "core/ensemble/shared_sessions.hpp"
#include "core/ensemble/syncs.hpp"
#include "core/inspect/inspect.hpp"
#include "core/outputs.hpp"
#include "session/attachments.hpp"
#include "session/own_sessions.hpp"
#include "wire/txns.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::core {

/// For so long after its last confirmation a member answers every client (availability.hpp).
inline constexpr Millis kLeaseMin{1000};

class Member {
public:
    Member(const CoreContext& core, ClientCallbacks clients);

    // --- inputs ---
    void on(const PeerOpened& opened, Outputs& out) { peers_.on(opened, out); }
    void on(const PeerBytes& bytes, Outputs& out) { peers_.on(bytes, out); }
    void on(const PeerClosed& closed, Outputs& out) { peers_.on(closed, out); }
    void on(const ElectionFrame& frame, Outputs& out) { election_messages_.on(frame, out); }
    void on(const FilesChecked& checked, Outputs&) { election_messages_.on(checked); }
    void on(const Backpressure& pressure, Outputs&) { pressure_percent_ = pressure.percent, update_windows(); }
    void on(const Inherited& inherited, Outputs& out);
    void on(const LineChecked& checked, Outputs& out);
    /// The other inputs from peers concern only zab.
    void on(const zab::Input& input, Outputs& out) { core_.pipeline.step_zab(input, out); }

    // --- outputs of zab, except RoleChanged and those that the pipeline executes ---
    void execute(zab::DialLeader& dial, Outputs& out) { out.items.emplace_back(dial); }
    void execute(zab::OpenSnapshot& open, Outputs& out) { out.items.emplace_back(open); }
    void execute(zab::StreamSnapshot& stream, Outputs& out) { out.items.emplace_back(stream); }
    void execute(zab::MembersChanged& changed, Outputs& out) { out.items.emplace_back(changed); }
    void execute(zab::CloseLink& close, Outputs& out) { peers_.close(close.link, std::move(close.reason), out); }
    void execute(zab::DropSnapshot&, Outputs& out) { peers_.drop_snapshot(out), core_.pipeline.abandon_if_evicted(); }
    void execute(zab::SendPacket& send, Outputs& out);
    void execute(zab::SendNotification& send, Outputs& out) { election_messages_.send(send, out); }
    void execute(zab::SendReport& send, Outputs& out) { election_messages_.send(send, out); }
    void execute(zab::SendHeartbeat& send, Outputs& out) { ElectionMessages::send(send, out); }
    void execute(zab::DistrustData& verdict, Outputs& out) { out.items.emplace_back(std::move(verdict)); }
    void execute(zab::ReceiveSnapshot& receive, Outputs& out);
    void execute(zab::InstallSnapshot& install, Outputs& out);
    void execute(zab::AnswerPing& ping, Outputs& out);
    void execute(zab::PacketForCore& packet, Outputs& out);
    void execute(zab::Confirmed& confirmed, Outputs& out) { leader_requests_.on(confirmed, out); }
    void execute(zab::LearnerChanged& changed, Outputs& out);
    void execute(zab::Unserved& unserved, Outputs& out);
    void execute(zab::Alarm& alarm, Outputs& out);
    void execute(zab::Note& note, Outputs& out);

    // --- the role ---
    /// Call it before the first role: nothing is served yet.
    void start() { role_.start(); }
    void stop_serving();
    void change_role(const zab::RoleChanged& changed, Outputs& out);
    [[nodiscard]] AttachmentsSeen begin_serving(Outputs& out);
    // See MemberRole for these.
    [[nodiscard]] bool serving() const { return role_.serving(); }
    [[nodiscard]] bool has_served() const { return role_.has_served(); }
    [[nodiscard]] Instant unserved_since() const { return role_.unserved_since(); }
    [[nodiscard]] bool leads() const { return role_.leads(); }
    [[nodiscard]] bool available() const { return role_.available(); }
    [[nodiscard]] bool accepts_writes() const { return role_.accepts_writes(); }
    [[nodiscard]] bool records_attachments() const { return role_.records_attachments(); }

    // --- for clients ---
    /// Proposes a write if we lead, else forwards it to the leader.
    void submit(const Requester& requester, wire::OpCode op, std::string_view body, Outputs& out);
    /// Of the writes submitted here and not applied yet, whether or not their clients are still connected.
    [[nodiscard]] const WriteWindow& window() const {
        return leads() ? leader_requests_.window() : forwarding_.window();
    }
    /// Whether the log has space for a write of so many bytes. A learner leaves that to its leader, until both disks
    /// are full: each refusal of a forwarded write uses up some of their reserves.
    [[nodiscard]] bool has_log_space_for(wire::OpCode op, std::size_t bytes) const;

    /// Its client was heard here, in any role or without one.
    void touch(SessionId session, Millis timeout);
    /// See session::OwnSessions.
    [[nodiscard]] bool is_dormant(SessionId session) const {
        return own_sessions_.is_dormant(session, sessions_.clock());
    }
    [[nodiscard]] bool may_follow_zookeeper() const {
        return !leads() && core_.zab().hard_state().mixed() && !records_attachments();
    }
    [[nodiscard]] bool attached_elsewhere(SessionId session, Zxid since) const {
        return attachments_.elsewhere(session, core_.options.zab.self, since);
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

    // --- time and progress ---
    void applied(const wire::TxnHeader& header, Outputs& out);
    void state_replaced() { attachments_.clear(), own_sessions_.clear(); }
    void note_election() { role_.note_election(); }
    /// With each batch of inputs. Returns by how much the session clock has advanced.
    Millis time_passed(Outputs& out);
    /// Handles requests of learners that came while nothing could be proposed, or after the work budget ran out.
    void handle_deferred(Outputs& out) { leader_requests_.handle_deferred(out); }
    [[nodiscard]] bool has_deferred() const { return leader_requests_.has_deferred(); }
    void answer_learners(Outputs& out) { leader_requests_.answer_learners(out); }
    /// Call when all requests are handled that waited while nothing could be proposed.
    void note_requests_handled() { leader_requests_.note_requests_handled(); }
    /// Leader: for the expiry of sessions.
    [[nodiscard]] SharedSessions& sessions() { return sessions_; }
    [[nodiscard]] const SharedSessions& sessions() const { return sessions_; }

    // --- queries ---
    [[nodiscard]] std::size_t syncs_pending() const { return syncs_.waiting() + leader_requests_.syncs_queued(); }
    [[nodiscard]] std::optional<std::uint64_t> snapshot_memory_bytes() const { return peers_.snapshot_memory_bytes(); }
    [[nodiscard]] std::vector<LearnerView> learners() const;

private:
    void report_ages(Outputs& out);
    [[nodiscard]] bool sessions_age() const;
    void update_windows();

    CoreContext core_;
    ClientCallbacks clients_;
    MemberRole role_;
    ElectionMessages election_messages_;
    Peers peers_;
    SharedSessions sessions_;
    session::OwnSessions own_sessions_;
    Instant lived_{};      // zab::Participant::uptime(), up to which the session clock is advanced
    Instant report_at_{};  // when the next report of own_sessions_ is due
    session::Attachments attachments_;
    Syncs syncs_;
    int pressure_percent_ = 0;
    // These two refer to the parts above.
    Forwarding forwarding_;
    LeaderRequests leader_requests_;
};

}  // namespace zabd::core
