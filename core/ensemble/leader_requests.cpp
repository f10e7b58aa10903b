#include "core/ensemble/leader_requests.hpp"

#include "base/assert.hpp"
#include "core/request.hpp"
#include "wire/attachment.hpp"
#include "znode/owner.hpp"
#include "znode/write_requests.hpp"

#include <string>
#include <utility>

namespace zabd::core {
namespace {

using wire::ErrorCode;
using wire::OpCode;
using wire::PacketType;

}  // namespace

LeaderRequests::LeaderRequests(const EnsembleContext& core, const ClientCallbacks& clients, const MemberRole& role,
                               Peers& peers, Revalidations& revalidations, Syncs& syncs)
    : core_(core),
      clients_(clients),
      role_(role),
      peers_(peers),
      revalidations_(revalidations),
      syncs_(syncs),
      local_sessions_(core.options.zab.tick * core.options.zab.sync_limit),
      reconfigs_(core, peers),
      queues_(core.options) {}

// --- for our own clients ---------------------------------------------------------------------------------------------

void LeaderRequests::submit(LinkId origin, const Requester& requester, OpCode op, std::string_view body, Outputs& out) {
    ZABD_ASSERT(role_.serving() && role_.leads());
    auto& pipeline = core_.pipeline;
    switch (op) {
        case OpCode::kCreateSession:
            pipeline.submit(requester, Proposer::CreateSession{Millis(wire::decoded<std::int32_t>(body).value())}, out);
            break;
        case OpCode::kCloseSession: pipeline.submit(requester, Proposer::CloseSession{}, out); break;
        case OpCode::kReconfig:
            if (!reconfigs_.propose(origin, requester, body, out)) return;
            break;
        default: pipeline.submit(requester, Proposer::Write{op, body}, out);
    }
    charge(origin);
}

/// By the size of the transaction, which may be far larger than its request.
void LeaderRequests::charge(LinkId link) {
    const auto& in_flight = core_.pipeline.proposer().in_flight();
    if (in_flight.size() == 0) return;  // the role has ended
    queues_.proposed(link, in_flight.back().zxid, in_flight.back().log_bytes - core_.options.log_overhead_bytes_max);
}

void LeaderRequests::revalidate(Bytes revalidation, Outputs& out) {
    ZABD_ASSERT(role_.leads());
    const bool first = !queues_.has_next();
    queues_.push(
        {LinkId::kNone, core_.options.zab.self, {PacketType::kRevalidate, kZxidUnknown, std::move(revalidation)}});
    if (first) handle_deferred(out);
}

void LeaderRequests::confirm_syncs(Outputs& out) {
    ZABD_ASSERT(role_.leads());
    syncs_.request_confirmation();
    core_.pipeline.step_zab(zab::Confirm{}, out);
}

void LeaderRequests::on(const zab::Confirmed& confirmed) {
    if (confirmed.asker != LinkId::kNone) return learners_.confirm_sync(confirmed.asker, confirmed.committed);
    if (syncs_.awaits_confirmation()) syncs_.confirm(confirmed.committed);
}

// --- learners and sessions that come and go --------------------------------------------------------------------------

void LeaderRequests::on(const zab::LearnerChanged& changed) {
    if (changed.up_to_date) {
        queues_.add(changed.link);
        return learners_.add(changed);
    }
    learners_.remove(changed.link);
    core_.sessions.learner_lost(changed.link);
    queues_.remove(changed.link);
    reconfigs_.forget(changed.link);
}

void LeaderRequests::applied(const wire::TxnHeader& header) {
    queues_.applied(header.zxid);
    if (!role_.serving() || !role_.leads()) return;
    revocations_.applied(header, core_.machine().changes().dispossessed);
    if (header.type == OpCode::kCloseSession && core_.zab().hard_state().mixed())
        local_sessions_.note_end(header.session, core_.now.monotonic);
}

void LeaderRequests::stop_serving() {
    local_sessions_.clear();
    revocations_.clear();
    reconfigs_.stop_serving();
}

void LeaderRequests::forget_learners() {
    ZABD_ASSERT(!role_.serving());
    learners_.clear();
    queues_.clear();
}

// --- requests --------------------------------------------------------------------------------------------------------

void LeaderRequests::on(zab::PacketForCore&& from, Outputs& out) {
    ZABD_ASSERT(from.link != LinkId::kNone);
    if (from.packet.type == PacketType::kPing) return handle_report(from, out);
    if (from.packet.type == PacketType::kLineChecked)
        return on(LineChecked{from.link, from.packet.zxid.value, from.packet.data.view()});
    if (!learners_.contains(from.link)) return;
    const bool has_space = core_.pipeline.ask_for_log_space(from.packet.data.size());
    if (has_space && queues_.may_bypass(from.link) && role_.accepts_writes() &&
        core_.work.may_continue(WorkKind::kLearners))
        return handle_request(from, out);
    if (from.packet.type == PacketType::kRevalidate) {  // its client is alive, however long the revalidation waits
        const auto revalidation = wire::decode_revalidation(from.packet.data.view());
        if (revalidation && revalidation->touch.timeout_ms > 0)
            core_.sessions.extend(revalidation->touch.session, Millis(revalidation->touch.timeout_ms));
    }
    queues_.push(std::move(from));
}

void LeaderRequests::handle_report(const zab::PacketForCore& from, Outputs& out) {
    const auto report = wire::decode_touches(from.packet.data.view());
    if (!learners_.contains(from.link)) {  // it is still catching up, so it has answered nobody
        for (const auto& touch : report)
            if (touch.timeout_ms > 0) core_.sessions.extend(touch.session, Millis(touch.timeout_ms));
        return;
    }
    core_.sessions.note_report(from.link, report);
    if (!role_.serving() || learners_.is_zookeeper(from.link)) return;
    if (auto revocations = revocations_.of(report, core_.sessions, core_.zxid_applied()); !revocations.empty())
        core_.pipeline.step_zab(zab::Revoke{from.link, std::move(revocations)}, out);
}

void LeaderRequests::handle_deferred(Outputs& out) {
    if (reconfigs_.is_checked() && role_.available()) charge(reconfigs_.propose_checked(out));
    while (has_deferred() && core_.work.may_continue(WorkKind::kLearners)) handle_request(queues_.take_next(), out);
}

void LeaderRequests::handle_request(const zab::PacketForCore& from, Outputs& out) {
    ZABD_ASSERT(role_.serving() && role_.leads());
    if (from.packet.type == PacketType::kRevalidate) return handle_revalidation(from, out);
    handle_forwarded(from, out);
}

void LeaderRequests::handle_revalidation(const zab::PacketForCore& from, Outputs& out) {
    const auto revalidation = wire::decode_revalidation(from.packet.data.view());
    if (!revalidation || revalidation->touch.session == SessionId::kNone)
        return peers_.fail(from.link, "malformed REVALIDATE", out);
    const auto [session, timeout_ms] = revalidation->touch;
    const bool open = core_.sessions.accepts(session);
    const bool granted = open && grant(*revalidation, from.from, out);
    if (granted && timeout_ms > 0) {
        // A member that sends claims knows the timeout of a reconnect only after our answer. ZooKeeper's is final.
        if (!revalidation->claim || revalidation->claim->resumes) {
            core_.sessions.resume(session, Millis(timeout_ms), from.link);
        } else {
            core_.sessions.renew(session, Millis(timeout_ms), from.link);
        }
    }
    if (from.link == LinkId::kNone) return revalidations_.answered(session, granted, core_.zab().zxid_proposed());
    ++core_.status.counters.revalidations;
    // A ZooKeeper server would tell its client that the session has expired. Without an answer, the client tries again.
    if (open && !granted && learners_.is_zookeeper(from.link)) return;
    learners_.queue_answer(from.link, {core_.zab().zxid_proposed(), session, granted});
}

/// Whether the session is that member's now. Only a client that reconnects takes it from another member; from then on,
/// requests that its earlier server still sends are refused.
bool LeaderRequests::grant(const wire::Revalidation& revalidation, ServerId member, Outputs& out) {
    const auto session = revalidation.touch.session;
    const auto& claim = revalidation.claim;
    if (claim && claim->resumes) return !core_.sessions.attachments().elsewhere(session, member);
    if (claim && core_.sessions.attachments().elsewhere(session, member, claim->since)) return false;
    const Requester requester{.session = session, .xid = wire::attachment_xid(member), .time = core_.now.wall};
    const Millis timeout(revalidation.touch.timeout_ms);
    if (core_.sessions.would_raise(session, timeout) && may_raise_timeouts()) {
        core_.pipeline.submit(requester, Proposer::CreateSession{timeout}, out);
        if (!role_.accepts_writes()) return false;  // that has used up the epoch
    }
    if (role_.records_attachments() && !core_.pipeline.proposer().has_log_space(LogUse::kSession)) return false;
    if (member != core_.options.zab.self) clients_.session_moved(session, out);
    const bool recorded = role_.records_attachments();
    core_.sessions.propose_attach(session, {member, recorded ? core_.zab().next_zxid() : core_.zxid_applied()},
                                  recorded);
    if (!recorded) return true;
    core_.pipeline.submit(requester, Proposer::Refusal{wire::kAttachmentError}, out);
    return true;
}

/// ZooKeeper and zabd apply a second createSession, but a server that we have not heard of may be too old. It makes the
/// member where the session began take the session for its own, so the record of the attachment must follow.
bool LeaderRequests::may_raise_timeouts() const {
    if (!core_.pipeline.proposer().has_log_space(LogUse::kWrite)) return false;
    const auto& zab = core_.zab();
    const auto& membership = zab.members().joint();
    auto servers = membership.voters();
    servers.insert(membership.observers().begin(), membership.observers().end());
    for (const auto& learner : zab.learners())
        if (learners_.is_zookeeper(learner.link)) servers.erase(learner.server);
    return core_.pipeline.standalone() ||
           (role_.records_attachments() && zab.peer_reports().all_have_reported(servers));
}

void LeaderRequests::handle_forwarded(const zab::PacketForCore& from, Outputs& out) {
    const auto request = wire::decode_request(from.packet.data.view());
    if (!request) return peers_.fail(from.link, "malformed REQUEST", out);
    if (request->op == OpCode::kSync) {
        if (learners_.is_zookeeper(from.link)) {
            learners_.queue_answer(from.link, {core_.zab().zxid_proposed()});
            return answer_learners(out);
        }
        learners_.expect_sync(from.link);
        return core_.pipeline.step_zab(zab::Confirm{from.link}, out);
    }
    Requester requester{.session = request->session, .xid = request->xid, .time = core_.now.wall};
    if (from.packet.identities) requester.identities = *from.packet.identities;
    const auto error = refusal_of(*request, from);
    if (error == ErrorCode::kOk) {
        if (request->op == OpCode::kCreateSession) {
            const Millis timeout(wire::decoded<std::int32_t>(request->body).value());
            core_.sessions.expect_reports(request->session, timeout, from.link);
        }
        return submit(from.link, requester, request->op, request->body, out);
    }
    if (error == ErrorCode::kSystemError) {
        ++core_.status.writes_refused;
        out.items.emplace_back(LimitHit{Limit::kDisk, requester.session, requester.address()});
    }
    // The learner waits for an answer, and that is a transaction, so the log needs space at least for that.
    if (!core_.pipeline.proposer().has_log_space(LogUse::kRefusal))
        return peers_.fail(from.link, "the disk is full, even for refusals", out);
    core_.pipeline.submit(requester, Proposer::Refusal{error}, out);
    charge(from.link);
}

ErrorCode LeaderRequests::refusal_of(const wire::ForwardedRequest& request, const zab::PacketForCore& from) {
    const auto& pipeline = core_.pipeline;
    if (request.op == OpCode::kCreateSession) {
        if (wire::decoded<std::int32_t>(request.body).value_or(0) <= 0) return ErrorCode::kMarshallingError;
        const bool can_be = znode::kind_of(static_cast<std::int64_t>(request.session)) == znode::Kind::kEphemeral;
        if (!can_be || core_.sessions.knows(request.session)) return ErrorCode::kSessionExpired;
        return pipeline.proposer().has_log_space(LogUse::kSession) ? ErrorCode::kOk : ErrorCode::kSystemError;
    }
    if (!core_.sessions.accepts(request.session) && !is_local_write(request, from)) return ErrorCode::kSessionExpired;
    if (core_.sessions.attachments().elsewhere(request.session, from.from)) return ErrorCode::kSessionMoved;
    if (!is_write(request.op)) return ErrorCode::kUnimplemented;
    if (request.op == OpCode::kCloseSession) return ErrorCode::kOk;
    if (request.op == OpCode::kMulti && !could_answer_multi(request.body, from)) return ErrorCode::kMarshallingError;
    return pipeline.proposer().has_log_space(LogUse::kWrite, request.body.size()) ? ErrorCode::kOk
                                                                                  : ErrorCode::kSystemError;
}

/// ZooKeeper forwards a multi unread. If it has Keeper's operations, they would garble the reply.
bool LeaderRequests::could_answer_multi(std::string_view body, const zab::PacketForCore& from) const {
    return !learners_.is_zookeeper(from.link) || !znode::has_keeper_operation(body);
}

/// ZooKeeper makes a local session global before its first ephemeral, and closes it without the leader.
bool LeaderRequests::is_local_write(const wire::ForwardedRequest& request, const zab::PacketForCore& from) const {
    const auto& zab = core_.zab();
    return learners_.is_zookeeper(from.link) && zab.hard_state().mixed() && !core_.sessions.knows(request.session) &&
           local_sessions_.may_be_local(request.session, from.from, zab.members().joint().observers()) &&
           request.op != OpCode::kCloseSession && znode::requested_ephemerals(request.op, request.body).empty();
}

// --- answers ---------------------------------------------------------------------------------------------------------

void LeaderRequests::note_sent(const zab::SendPacket& sent, Outputs& out) {
    using enum wire::PacketType;
    const auto type = sent.packet.type;
    if (type != kCommit && type != kInform && type != kCommitAndActivate && type != kInformAndActivate) return;
    learners_.note_committed(sent.link, sent.packet.zxid);
    if (learners_.is_zookeeper(sent.link)) answer_learners(out);
}

void LeaderRequests::answer_learners(Outputs& out) {
    while (const auto due = learners_.next_answer()) {
        const auto& [link, answer] = *due;
        if (answer.session == SessionId::kNone) {
            peers_.send(link, {PacketType::kSync, Zxid{}, {}}, out);
            continue;
        }
        const auto data = wire::encoded(
            wire::SessionValidity{answer.session, answer.granted && core_.sessions.accepts(answer.session)});
        peers_.send(link, {PacketType::kRevalidate, kZxidUnknown, Bytes::copy_of(std::string_view(data))}, out);
    }
}

}  // namespace zabd::core
