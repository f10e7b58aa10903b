// The requests that a leader handles for its learners and its own clients: writes, syncs, and session revalidations.
//
// Rules     - Each forwarded write becomes one transaction, if need be an error, because the learner waits for it.
//           - A session belongs to the member where its client has last reconnected (session/attachments.hpp). Only the
//             leader moves a session, and it refuses the session's writes from any other member.
//           - If a client reconnects with a longer timeout, a second createSession replicates that before the answer.
// Order     A member's requests are handled in the order of their arrival. They wait while nothing can be proposed, the
//           work budget is used up, or the member has no credit (member_queues.hpp). They are dropped when their
//           learner is gone, or the role ends. Answers wait in learner_answers.hpp.
// Errors    A malformed request closes the link. So does a write if the log has no space even for its refusal.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "core/context.hpp"
#include "core/ensemble/learner_answers.hpp"
#include "core/ensemble/member_queues.hpp"
#include "core/ensemble/member_role.hpp"
#include "core/ensemble/peers.hpp"
#include "core/ensemble/reconfig.hpp"
#include "core/ensemble/revalidations.hpp"
#include "core/ensemble/revocations.hpp"
#include "core/ensemble/syncs.hpp"
#include "core/outputs.hpp"
#include "core/proposer.hpp"
#include "session/local_sessions.hpp"
#include "wire/quorum.hpp"
#include "zab/events.hpp"

#include <cstddef>
#include <string_view>

namespace zabd::core {

class LeaderRequests {
public:
    /// All arguments outlive this.
    LeaderRequests(const EnsembleContext& core, const ClientCallbacks& clients, const MemberRole& role, Peers& peers,
                   Revalidations& revalidations, Syncs& syncs);

    // --- for our own clients; they require that this server leads ---
    void propose(const Requester& requester, wire::OpCode op, std::string_view body, Outputs& out) {
        submit(LinkId::kNone, requester, op, body, out);
    }
    [[nodiscard]] const WriteWindow& window() const { return queues_.window_of(LinkId::kNone); }
    /// `revalidation` is an encoded wire::Revalidation. The answer goes to Revalidations.
    void revalidate(Bytes revalidation, Outputs& out);
    /// Asks the quorum to confirm the next group of syncs.
    void confirm_syncs(Outputs& out);
    void on(const LineChecked& checked) { reconfigs_.on(checked); }

    // --- from zab ---
    void on(const zab::LearnerChanged& changed);
    void on(zab::PacketForCore&& from, Outputs& out);
    void on(const zab::Confirmed& confirmed);
    /// A packet of zab's has been sent. Answers may have waited for it.
    void note_sent(const zab::SendPacket& sent, Outputs& out);

    // --- time and progress ---
    void time_passed(int pressure_percent) { queues_.time_passed(core_.now.monotonic, pressure_percent); }
    /// Call these for every transaction, in any role.
    void applying(std::size_t bytes) { queues_.applying(bytes); }
    void applied(const wire::TxnHeader& header);
    /// Handles the requests that came while nothing could be proposed, or after the work budget ran out.
    void handle_deferred(Outputs& out);
    [[nodiscard]] bool has_deferred() const {
        return queues_.has_next() && role_.accepts_writes() && !core_.pipeline.proposer().awaits_log_space();
    }
    void answer_learners(Outputs& out);
    /// Call it when all requests are handled that waited while nothing could be proposed.
    void note_requests_handled() { reconfigs_.note_requests_handled(); }
    void stop_serving();
    /// The role has ended, whether or not this server has served in it.
    void forget_learners();

    /// The syncs of clients and learners that are not answered yet.
    [[nodiscard]] std::size_t syncs_pending() const { return syncs_.waiting() + learners_.syncs_pending(); }

private:
    void submit(LinkId origin, const Requester& requester, wire::OpCode op, std::string_view body, Outputs& out);
    /// The last proposal counts for this member's window.
    void charge(LinkId link);
    void handle_report(const zab::PacketForCore& from, Outputs& out);
    void handle_request(const zab::PacketForCore& from, Outputs& out);
    void handle_revalidation(const zab::PacketForCore& from, Outputs& out);
    [[nodiscard]] bool grant(const wire::Revalidation& revalidation, ServerId member, Outputs& out);
    [[nodiscard]] bool may_raise_timeouts() const;
    void handle_forwarded(const zab::PacketForCore& from, Outputs& out);
    [[nodiscard]] wire::ErrorCode refusal_of(const wire::ForwardedRequest& request, const zab::PacketForCore& from);
    [[nodiscard]] bool could_answer_multi(std::string_view body, const zab::PacketForCore& from) const;
    [[nodiscard]] bool is_local_write(const wire::ForwardedRequest& request, const zab::PacketForCore& from) const;

    EnsembleContext core_;
    const ClientCallbacks& clients_;
    const MemberRole& role_;
    Peers& peers_;
    Revalidations& revalidations_;
    Syncs& syncs_;

    LearnerAnswers learners_;
    session::LocalSessions local_sessions_;
    Reconfigs reconfigs_;
    MemberQueues queues_;
    Revocations revocations_;
};

}  // namespace zabd::core
