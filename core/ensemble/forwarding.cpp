#include "core/ensemble/forwarding.hpp"

#include "base/assert.hpp"
#include "wire/czxid_conditions.hpp"
#include "wire/requests.hpp"
#include "znode/write_requests.hpp"

#include <algorithm>
#include <string>

namespace zabd::core {
namespace {

using wire::OpCode;
using wire::PacketType;

/// A ZooKeeper server sends no report, so the last one under its id may be of a zabd server that it has replaced.
bool voters_check_czxids(const zab::QuorumPeer& zab) {
    return !zab.hard_state().mixed() && zab.peer_reports().all_have_reported(zab.members().joint().voters());
}

}  // namespace

// --- requests --------------------------------------------------------------------------------------------------------

void Forwarding::forward(const Requester& requester, OpCode op, std::string_view body, Outputs& out) {
    std::string resolved;
    if (body.ends_with(wire::kCzxidMark) && !voters_check_czxids(core_.zab())) {
        resolved = znode::resolve_czxid_conditions(op, body, core_.machine().state().tree);
        body = resolved;
    }
    request_.data = wire::encoded_request({requester.session, requester.xid, op, body});
    if (!request_.identities) request_.identities.emplace();
    request_.identities->assign(requester.identities.begin(), requester.identities.end());
    if (op == OpCode::kCreateSession) request_.identities.reset();
    ZABD_ASSERT(role_.serving() && role_.leader_link() != LinkId::kNone);
    core_.work.add(Work::kItem + Work::of_bytes(body.size()));
    forwarded_.push_back({requester.session, requester.xid});
    window_.add(request_.data.size());
    latency_.submitted(forwarded_.size());
    peers_.send(role_.leader_link(), request_, out);
    request_.data = {};
}

void Forwarding::revalidate(Bytes revalidation, Outputs& out) {
    ZABD_ASSERT(!role_.leads());
    peers_.send(role_.leader_link(), {PacketType::kRevalidate, kZxidUnknown, std::move(revalidation)}, out);
}

void Forwarding::confirm_syncs(Outputs& out) {
    ZABD_ASSERT(!role_.leads());
    const auto session = clients_.session_of(syncs_.request_confirmation());
    const auto body = wire::encoded(wire::PathRequest{"/"});
    const auto request = wire::encoded_request({session, 0, OpCode::kSync, body});
    peers_.send(role_.leader_link(), {PacketType::kRequest, kZxidUnknown, request}, out);
}

// --- answers ---------------------------------------------------------------------------------------------------------

void Forwarding::applied(const wire::TxnHeader& header) {
    if (header.type == OpCode::kError) {
        if (core_.sessions.table().is_open(header.session) &&
            core_.machine().changes().results.front().error == wire::ErrorCode::kSystemError)
            leader_refuses_ = true;
    } else if (header.type != OpCode::kCreateSession && header.type != OpCode::kCloseSession) {
        leader_refuses_ = false;
    }
    if (forwarded_.empty()) return;
    ZABD_ASSERT(role_.serving() && !role_.leads());
    if (forwarded_.front() == std::pair(header.session, header.xid)) pop_forwarded();
}

void Forwarding::pop_forwarded() {
    do {
        forwarded_.pop_front();
        window_.complete_oldest();
        latency_.complete_oldest();
    } while (!forwarded_.empty() && forwarded_.front().first == SessionId::kNone);
}

void Forwarding::handle_refusal(std::string_view txn, Outputs& out) {
    wire::Decoder in(txn);
    wire::TxnHeader header;
    wire::ErrorTxn refusal;
    wire::decode(in, header);
    wire::decode(in, refusal);
    ZABD_ASSERT(!in.failed());
    core_.pipeline.make_consistent(out);  // reads that have waited for this write are answered at once
    const auto write = std::ranges::find(forwarded_, std::pair(header.session, header.xid));
    if (write == forwarded_.end()) return;
    write->first = SessionId::kNone;
    if (write == forwarded_.begin()) pop_forwarded();
    clients_.write_refused(header.session, header.xid, refusal.error, out);
}

void Forwarding::on(const zab::Revoked& revoked, Outputs& out) {
    if (!core_.zab().lagging()) return;  // the transactions themselves come soon
    for (const auto& [session, zxid] : revoked.revocations)
        if (zxid > core_.zxid_applied()) clients_.session_moved(session, out);
}

void Forwarding::handle_answer(const wire::QuorumPacket& packet, Outputs& out) {
    if (!role_.serving()) return;
    ZABD_ASSERT(!role_.leads());
    if (packet.type == PacketType::kProposal) return handle_refusal(packet.data.view(), out);
    if (packet.type == PacketType::kRevalidate) {
        const auto validity = wire::decoded<wire::SessionValidity>(packet.data.view());
        if (!validity) return peers_.fail(role_.leader_link(), "malformed answer to REVALIDATE", out);
        return revalidations_.answered(validity->session, validity->valid, core_.zab().zxid_committed());
    }
    if (syncs_.awaits_confirmation()) syncs_.confirm(core_.zab().zxid_committed());
}

}  // namespace zabd::core
