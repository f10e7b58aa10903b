// What a learner asks its leader (writes, syncs, whether a session is open) and reports (which sessions are alive):
// both sides.
#include "core/ensemble/member.hpp"
#include "core/request.hpp"
#include "wire/attachment.hpp"
#include "znode/owner.hpp"

#include <string>
#include <utility>

namespace zabd::core {
namespace {

using wire::ErrorCode;
using wire::OpCode;
using wire::PacketType;

}  // namespace

// --- for our own clients ---------------------------------------------------------------------------------------------

void Member::submit(const Asker& asker, OpCode op, std::string_view body, Outputs& out) {
    if (leads()) return propose(asker, op, body, out);
    forward(asker, op, body, out);
}

bool Member::has_room_for(OpCode op, std::size_t bytes) const {
    if (op == OpCode::kCloseSession) return true;
    if (leads()) return core_.pipeline.has_room(LogUse::kWrite, bytes);
    return !(leader_refuses_ && core_.pipeline.proposer().log_space().limited());
}

// --- a learner asks --------------------------------------------------------------------------------------------------

void Member::forward(const Asker& asker, OpCode op, std::string_view body, Outputs& out) {
    wire::QuorumPacket packet{PacketType::kRequest, kZxidUnknown,
                              wire::encoded_request({asker.session, asker.xid, op, body})};
    if (op != OpCode::kCreateSession) packet.identities.emplace(asker.identities.begin(), asker.identities.end());
    ZABD_ASSERT(serving_ && leader_link_ != LinkId::kNone);
    core_.work.add(Work::kRequest + Work::of_bytes(body.size()));
    forwarded_.push_back({asker.session, asker.xid});
    peers_.send(leader_link_, packet, out);
}

void Member::ask_validity(wire::Revalidation question, ConnectionId connection, Outputs& out) {
    sessions_.ask(question.touch.session, connection);
    if (!records_attachments()) question.claim.reset();
    wire::QuorumPacket packet{PacketType::kRevalidate, kZxidUnknown, wire::encoded_revalidation(question)};
    if (!leads()) return peers_.send(leader_link_, packet, out);
    deferred_.push_back({LinkId::kNone, core_.options.server, std::move(packet)});
    if (deferred_.size() == 1) handle_deferred(out);
}

void Member::ask_sync(Outputs& out) {
    if (!syncs_.must_ask() || !available()) return;
    const auto session = clients_.session_of(syncs_.ask());
    if (leads()) {
        sync_bound_ = core_.zab().zxid_proposed();
        core_.pipeline.step_zab(zab::Confirm{}, out);
    } else {
        const auto body = wire::encoded(wire::PathRequest{"/"});
        const auto request = wire::encoded_request({session, 0, OpCode::kSync, body});
        peers_.send(leader_link_, {PacketType::kRequest, kZxidUnknown, request}, out);
    }
}

void Member::carry_out(zab::Confirmed&, Outputs& out) {
    if (!serving_ || !syncs_.asking()) return;
    for (const auto link : syncs_.confirm(sync_bound_)) learners_.queue_answer(link, {sync_bound_});
    ask_sync(out);
}

void Member::carry_out(zab::AnswerPing& ping, Outputs& out) {
    peers_.send(ping.link, {PacketType::kPing, ping.zxid, sessions_.take_touches()}, out);
}

void Member::pop_forwarded() {
    do forwarded_.pop_front();
    while (!forwarded_.empty() && forwarded_.front().first == SessionId::kNone);
}

void Member::handle_refusal(std::string_view txn, Outputs& out) {
    wire::Decoder in(txn);
    wire::TxnHeader header;
    wire::ErrorTxn refusal;
    wire::decode(in, header);
    wire::decode(in, refusal);
    ZABD_ASSERT(!in.failed());
    core_.pipeline.make_whole(out);  // reads that have waited for this write are answered at once
    for (std::size_t i = 0; i < forwarded_.size(); ++i) {
        if (forwarded_[i] != std::pair(header.session, header.xid)) continue;
        forwarded_[i].first = SessionId::kNone;
        if (i == 0) pop_forwarded();
        return clients_.write_refused(header.session, header.xid, refusal.error, out);
    }
}

void Member::handle_answer(const zab::PacketForCore& from, Outputs& out) {
    if (!serving_) return;
    if (from.packet.type == PacketType::kProposal) return handle_refusal(from.packet.data.view(), out);
    if (from.packet.type == PacketType::kRevalidate) {
        const auto validity = wire::decoded<wire::SessionValidity>(from.packet.data.view());
        if (!validity) return peers_.fail(from.link, "malformed answer to REVALIDATE", out);
        return sessions_.answer(validity->session, validity->valid, core_.zab().zxid_committed());
    }
    if (!syncs_.asking()) return;
    syncs_.confirm(core_.zab().zxid_committed());
    ask_sync(out);
}

// --- a leader is asked -----------------------------------------------------------------------------------------------

void Member::carry_out(zab::PacketForCore& from, Outputs& out) {
    if (from.link == leader_link_) return handle_answer(from, out);
    if (from.packet.type == PacketType::kPing) return handle_touches(from);
    if (deferred_.empty() && takes_writes() && core_.work.left()) return handle_question(from, out);
    deferred_.push_back(std::move(from));
}

void Member::handle_deferred(Outputs& out) {
    while (has_deferred() && core_.work.left()) {
        const auto from = std::move(deferred_.front());
        deferred_.pop_front();
        handle_question(from, out);
    }
}

void Member::handle_question(const zab::PacketForCore& from, Outputs& out) {
    if (from.link != LinkId::kNone && !learners_.contains(from.link)) return;
    if (from.packet.type == PacketType::kRevalidate) return handle_revalidation(from, out);
    handle_forwarded(from, out);
}

void Member::handle_touches(const zab::PacketForCore& from) {
    if (!serving_) return;  // every session is about to get its full timeout
    sessions_.note_report(from.link, core_.now.monotonic);
    for (const auto& touched : wire::decode_touches(from.packet.data.view())) {
        if (touched.timeout_ms > 0 && core_.pipeline.accepts(touched.session))
            sessions_.touch_through(from.link, touched.session, Millis(touched.timeout_ms), core_.now.monotonic);
    }
}

void Member::handle_revalidation(const zab::PacketForCore& from, Outputs& out) {
    const auto question = wire::decode_revalidation(from.packet.data.view());
    if (!question || question->touch.session == SessionId::kNone)
        return peers_.fail(from.link, "malformed REVALIDATE", out);
    const auto [session, timeout_ms] = question->touch;
    const bool open = core_.pipeline.accepts(session);
    const bool granted = open && grant(*question, from.from, out);
    if (from.link == LinkId::kNone) {
        if (granted) touch(session, Millis(timeout_ms));
        return sessions_.answer(session, granted, core_.zab().zxid_proposed());
    }
    ++core_.status.counters.revalidations;
    if (granted && timeout_ms > 0) sessions_.touch_through(from.link, session, Millis(timeout_ms), core_.now.monotonic);
    // A ZooKeeper server would tell its client that the session has expired. Without an answer, the client tries again.
    if (open && !granted && learners_.is_zookeeper(from.link)) return;
    learners_.queue_answer(from.link, {core_.zab().zxid_proposed(), session, granted});
}

/// Whether the session is that member's now. Only a client that reconnects takes it from another member; from then on,
/// requests that its earlier server still sends are refused.
bool Member::grant(const wire::Revalidation& question, ServerId member, Outputs& out) {
    const auto session = question.touch.session;
    const auto& claim = question.claim;
    if (claim && claim->resumes) return !attachments_.elsewhere(session, member);
    if (claim && attachments_.elsewhere(session, member, claim->since)) return false;
    if (records_attachments() && !core_.pipeline.has_room(LogUse::kSession)) return false;
    if (member != core_.options.server) clients_.session_moved(session, out);
    if (!records_attachments()) {
        attachments_.keep_unrecorded(session, {member, core_.zxid_applied()});
        return true;
    }
    attachments_.propose(session, {member, core_.zab().next_zxid()});
    const Asker asker{.session = session, .xid = wire::attachment_xid(member), .time = core_.now.wall};
    core_.pipeline.submit(asker, Proposer::Refusal{wire::kAttachmentError}, out);
    return true;
}

void Member::handle_forwarded(const zab::PacketForCore& from, Outputs& out) {
    const auto request = wire::decode_request(from.packet.data.view());
    if (!request) return peers_.fail(from.link, "malformed REQUEST", out);
    if (request->op == OpCode::kSync) {
        if (learners_.is_zookeeper(from.link))
            return learners_.queue_answer(from.link, {core_.zab().zxid_proposed()}), answer_learners(out);
        syncs_.join(from.link);
        return ask_sync(out);
    }
    Asker asker{.session = request->session, .xid = request->xid, .time = core_.now.wall};
    if (from.packet.identities) asker.identities = *from.packet.identities;
    const auto error = refusal_of(*request, from);
    if (error == ErrorCode::kOk) {
        if (request->op == OpCode::kCreateSession) {
            const Millis timeout(wire::decoded<std::int32_t>(request->body).value());
            sessions_.expect_through(from.link, request->session, timeout, core_.now.monotonic);
        }
        return propose(asker, request->op, request->body, out);
    }
    if (error == ErrorCode::kSystemError) {
        ++core_.status.writes_refused;
        out.items.emplace_back(LimitHit{Limit::kDisk, asker.session, asker.address()});
    }
    // The learner waits for an answer, and that is a transaction, so the log must have room for it at least.
    if (!core_.pipeline.has_room(LogUse::kRefusal))
        return peers_.fail(from.link, "the disk is full, even for refusals", out);
    core_.pipeline.submit(asker, Proposer::Refusal{error}, out);
}

ErrorCode Member::refusal_of(const wire::ForwardedRequest& request, const zab::PacketForCore& from) {
    const auto& pipeline = core_.pipeline;
    if (request.op == OpCode::kCreateSession) {
        if (wire::decoded<std::int32_t>(request.body).value_or(0) <= 0) return ErrorCode::kMarshallingError;
        const bool can_be = znode::kind_of(static_cast<std::int64_t>(request.session)) == znode::Kind::kEphemeral;
        if (!can_be || pipeline.knows(request.session)) return ErrorCode::kSessionExpired;
        return pipeline.has_room(LogUse::kSession) ? ErrorCode::kOk : ErrorCode::kSystemError;
    }
    if (!pipeline.accepts(request.session)) {
        const auto& zab = core_.zab();
        const bool may_be_local =
            learners_.is_zookeeper(from.link) && zab.hard_state().mixed() && !pipeline.knows(request.session);
        if (!may_be_local || !local_sessions_.admits(request, from.from, zab.members().joint()))
            return ErrorCode::kSessionExpired;
    }
    if (attachments_.elsewhere(request.session, from.from)) return ErrorCode::kSessionMoved;
    if (!is_write(request.op)) return ErrorCode::kUnimplemented;
    if (request.op == OpCode::kCloseSession) return ErrorCode::kOk;
    return pipeline.has_room(LogUse::kWrite, request.body.size()) ? ErrorCode::kOk : ErrorCode::kSystemError;
}

void Member::propose(const Asker& asker, OpCode op, std::string_view body, Outputs& out) {
    auto& pipeline = core_.pipeline;
    switch (op) {
        case OpCode::kCreateSession:
            return pipeline.submit(asker, Proposer::CreateSession{Millis(wire::decoded<std::int32_t>(body).value())},
                                   out);
        case OpCode::kCloseSession: return pipeline.submit(asker, Proposer::CloseSession{}, out);
        case OpCode::kReconfig: return propose_reconfig(asker, body, out);
        default: return pipeline.submit(asker, Proposer::Write{op, body}, out);
    }
}

void Member::answer_learners(Outputs& out) {
    while (const auto due = learners_.next_answer()) {
        const auto& [link, answer] = *due;
        if (answer.session == SessionId::kNone) {
            peers_.send(link, {PacketType::kSync, Zxid{}, {}}, out);
            continue;
        }
        const auto data = wire::encoded(
            wire::SessionValidity{answer.session, answer.granted && core_.pipeline.accepts(answer.session)});
        peers_.send(link, {PacketType::kRevalidate, kZxidUnknown, Bytes::copy_of(std::string_view(data))}, out);
    }
}

}  // namespace zabd::core
