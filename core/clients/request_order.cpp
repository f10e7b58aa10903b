#include "core/clients/request_order.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "core/clients/frame_writer.hpp"
#include "core/clients/reads.hpp"
#include "core/clients/set_watches.hpp"
#include "core/clients/write_replies.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

namespace zabd::core {
namespace {

using wire::ErrorCode;
using wire::OpCode;

/// Whether a transaction of this type can be the result of the request. The end of a session, for example, may have the
/// same xid as a request of its client.
bool may_become(OpCode op, OpCode txn) { return txn == OpCode::kError || txn == op; }

/// The front of the queue can be answered at once.
bool is_turn_next(const Client& client) {
    using enum Waiting::For;
    return !client.waiting.empty() && (client.waiting.front().what == kTurn || client.waiting.front().what == kRefusal);
}

}  // namespace

// --- a client's next request -----------------------------------------------------------------------------------------

void RequestOrder::add_read(Client& client, const Request& request, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kOpen);
    ZABD_ASSERT(client.lost == 0);
    const auto& header = request.header;
    const bool alone = core_.pipeline.alone();
    // On a standalone server nobody can know more: there a sync waits for what is in flight here. So does a read after a
    // reconnect, which needs no transaction there, as writes of the former connection may be among that.
    const bool must_not_be_stale =
        header.op == OpCode::kSync || (alone && client.attached_at > core_.zxid_applied()) ||
        (core_.options.linearizable_reads && !alone && !parts_.read_only.active() && is_read(header.op));
    const bool barrier = must_not_be_stale && (!alone || core_.zab().zxid_proposed() > core_.zxid_applied());
    if (client.waiting.empty() && !barrier) return answer_read(client, request, out);
    Waiting waiting{.xid = header.xid, .op = header.op, .since = request.since, .frame = std::string(request.frame)};
    waiting.bytes = static_cast<std::uint32_t>(
        std::min(parts_.pacing.promised_bytes(client, request), core_.options.large_answer_bytes));
    if (barrier) {
        waiting.what = Waiting::For::kBarrier;
        auto& syncs = parts_.member.syncs();
        waiting.group = alone ? syncs.join_confirmed(client.id, core_.zab().zxid_proposed()) : syncs.join(client.id);
    }
    parts_.backlog.push(client, std::move(waiting), out);
    if (barrier) parts_.member.ask_sync(out);
}

void RequestOrder::add_write(Client& client, const Request& request, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kOpen);
    ZABD_ASSERT(client.lost == 0);
    ZABD_ASSERT(client.barriers == 0 || core_.pipeline.alone());
    const auto op = request.header.op;
    Waiting waiting{.what = Waiting::For::kWrite, .xid = request.header.xid, .op = op, .since = request.since};
    waiting.bytes = static_cast<std::uint32_t>(request.frame.size());
    if (!core_.pipeline.alone() || core_.options.audit) waiting.frame = request.frame;
    lost_writes_.sent(waiting);
    parts_.backlog.push(client, std::move(waiting), out);
    submit(client, request.header, request.body, out);
}

void RequestOrder::add_refusal(Client& client, const Request& request, ErrorCode error, Outputs& out) {
    ZABD_ASSERT(error != ErrorCode::kOk);
    const auto& header = request.header;
    parts_.audit.refused(client, header.op, request.body, error, out);
    if (client.waiting.empty()) return parts_.replies.send_header(client, request, core_.zxid_applied(), error, out);
    parts_.backlog.push(
        client,
        {.what = Waiting::For::kRefusal, .xid = header.xid, .op = header.op, .error = error, .since = request.since},
        out);
}

void RequestOrder::add_create_session(Client& client, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kOpening);
    ZABD_ASSERT(client.waiting.empty());
    ZABD_ASSERT(parts_.connections.connection_of(client.session) == client.id);
    Waiting waiting{.what = Waiting::For::kWrite, .op = OpCode::kCreateSession, .since = core_.now.monotonic};
    lost_writes_.sent(waiting);
    parts_.backlog.push(client, std::move(waiting), out);
    submit_create_session(client, out);
}

void RequestOrder::end_session(const Client& client, Outputs& out) {
    submit(client, {0, OpCode::kCloseSession}, {}, out);
}

void RequestOrder::submit(const Client& client, const wire::RequestHeader& header, std::string_view body,
                          Outputs& out) {
    ZABD_ASSERT(client.session != SessionId::kNone);
    parts_.member.submit({client.session, header.xid, client.identities, core_.now.wall}, header.op, body, out);
}

void RequestOrder::submit_create_session(const Client& client, Outputs& out) {
    const auto timeout = wire::encoded(static_cast<std::int32_t>(client.timeout.count()));
    submit(client, {0, OpCode::kCreateSession}, timeout, out);
}

// --- answers ---------------------------------------------------------------------------------------------------------

Client* RequestOrder::answer_write(const wire::TxnHeader& header, Outputs& out) {
    ZABD_ASSERT(header.zxid == core_.zxid_applied());
    auto* client = parts_.connections.owner_of(header.session);
    if (!client || client->waiting.empty()) return nullptr;
    // Only the front can be the request: a session's writes commit in the order in which it sent them.
    const auto& front = client->waiting.front();
    const bool is_its_result = front.what == Waiting::For::kWrite && front.xid == header.xid &&
                               header.zxid > client->attached_at && may_become(front.op, header.type);
    if (!is_its_result) return nullptr;
    parts_.events.send_all(*client, out);
    const auto done = parts_.backlog.pop(*client);
    parts_.tenants.answered(*client, done.xid);
    const auto& results = core_.pipeline.changes().results;
    const bool failed = header.type == OpCode::kError;
    parts_.audit.applied(*client, done, header, out);
    const bool opens = done.op == OpCode::kCreateSession;
    if (failed && (opens || results.front().error == ErrorCode::kSessionMoved))
        return parts_.disconnector.close(*client, out), nullptr;
    if (opens) return client;
    ReplyWriter writer(out.bytes);
    const auto error = write_reply(done.op, header.type, results, writer.encoder());
    parts_.replies.send_reply(*client, writer, {{done.xid, core_.zxid_applied(), error}, done.since, false, done.op},
                              out);
    // Even without a leader: the next write may have committed already, and a read before it must not see that.
    while (is_turn_next(*client)) answer_turn(*client, out);
    take_up(*client, out);
    return nullptr;
}

void RequestOrder::refused(SessionId session, Xid xid, ErrorCode error, Outputs& out) {
    auto* client = parts_.connections.owner_of(session);
    if (!client) return;
    for (auto& waiting : client->waiting) {
        if (waiting.what != Waiting::For::kWrite || waiting.xid != xid || waiting.lost) continue;
        const auto request = parse_request(waiting.frame, waiting.since);
        if (!request) return parts_.disconnector.close(*client, out);  // its createSession
        parts_.audit.refused(*client, waiting.op, request->body, error, out);
        waiting.what = Waiting::For::kRefusal;
        waiting.error = error;
        while (is_turn_next(*client)) answer_turn(*client, out);  // the next write's transaction may follow at once
        return take_up(*client, out);
    }
}

void RequestOrder::release_syncs(Outputs& out) {
    auto& syncs = parts_.member.syncs();
    while (syncs.one_passes(core_.zxid_applied()))
        for (const auto id : syncs.next_passed(core_.zxid_applied()))
            if (auto* client = parts_.connections.find(id)) take_up(*client, out);
}

void RequestOrder::take_up(Client& client, Outputs& out) {
    if (client.lost != 0 && !submit_lost(client, out)) return;
    if (!answer_turns(client, out) || !client.held.empty()) parts_.pacing.add_turn(client);
}

/// In an ensemble no write is submitted behind a barrier, so it may wait for work. What follows it may not.
bool RequestOrder::answer_turns(Client& client, Outputs& out) {
    while (!client.waiting.empty() && client.phase == Client::Phase::kOpen) {
        const auto& front = client.waiting.front();
        const bool barrier = front.what == Waiting::For::kBarrier;
        if (front.what == Waiting::For::kWrite) break;
        if (barrier && (front.lost || !parts_.member.syncs().passed(front.group))) break;
        if (!parts_.availability.answers(client)) return parts_.availability.wait(client), true;
        if (barrier && !core_.pipeline.alone() && !core_.work.left()) return false;
        answer_turn(client, out);
    }
    return true;
}

void RequestOrder::answer_turn(Client& client, Outputs& out) {
    parts_.events.send_all(client, out);
    const auto turn = parts_.backlog.pop(client);
    ZABD_ASSERT(turn.what != Waiting::For::kWrite);
    ZABD_ASSERT(!turn.lost);
    parts_.tenants.answered(client, turn.xid);
    if (turn.what == Waiting::For::kRefusal) {
        const Request refused{.header{turn.xid, turn.op}, .body{}, .frame{}, .since = turn.since};
        return parts_.replies.send_header(client, refused, core_.zxid_applied(), turn.error, out);
    }
    const auto request = parse_request(turn.frame, turn.since);
    ZABD_ASSERT(request);
    answer_read(client, *request, out);
}

void RequestOrder::answer_read(Client& client, const Request& request, Outputs& out) {
    ZABD_ASSERT(core_.pipeline.is_whole());
    ZABD_ASSERT(client.events.empty());
    const auto op = request.header.op;
    const ReadContext context{core_.pipeline.state(),          parts_.watches, client, core_.work, out,
                              core_.options.prepare.check_acls};
    const auto bytes_before = out.bytes.size();
    const auto work_before = core_.work.done();
    ReadOutcome outcome;
    if (op == OpCode::kSetWatches || op == OpCode::kSetWatches2) {
        outcome.error = set_watches(op, request.body, context, parts_.event_history,
                                    [&](Zxid zxid, wire::EventType type, std::string_view path) {
                                        parts_.replies.send_missed_event(client, zxid, type, path, out);
                                    });
    }
    ReplyWriter writer(out.bytes);
    if (op == OpCode::kSync) {
        const auto sync = wire::decoded<wire::NullablePathRequest>(request.body);
        if (sync) wire::encode(writer.encoder(), wire::PathReply{sync->path});
        outcome.error = sync ? ErrorCode::kOk : ErrorCode::kMarshallingError;
    } else if (is_read(op)) {
        outcome = read(op, request.body, context, writer.encoder());
    }
    parts_.replies.send_reply(
        client, writer,
        {{request.header.xid, core_.zxid_applied(), outcome.error}, request.since, outcome.keep_body, op}, out);
    parts_.loads.note(client, request, {out.bytes.size() - bytes_before, core_.work.done() - work_before});
}

// --- the leader is lost ----------------------------------------------------------------------------------------------

void RequestOrder::leader_lost() {
    lost_writes_.leader_lost(core_.zab().zxid_proposed().counter() >= core_.options.counter_max);
    for (auto& [id, client] : parts_.connections.all()) {
        for (auto& waiting : client.waiting) {
            using enum Waiting::For;
            if (waiting.lost || (waiting.what != kWrite && waiting.what != kBarrier)) continue;
            waiting.lost = true;
            ++client.lost;
        }
    }
}

void RequestOrder::drop_suspect(Outputs& out) {
    auto* suspect = lost_writes_.judge(parts_.connections.all());
    if (!suspect) return;
    out.items.emplace_back(Event{Event::Kind::kWarning, suspect->session, core_.zxid_applied(),
                                 "closing the connection of session=" + hex(suspect->session) + " from " +
                                     suspect->status.address +
                                     ": the leader was lost each time that its write was sent"});
    parts_.disconnector.close(*suspect, out);
}

bool RequestOrder::submit_lost(Client& client, Outputs& out) {
    using enum Client::Phase;
    if (client.phase != kOpen && client.phase != kOpening) return false;
    // By index, as a submitted write may end the connection.
    for (std::size_t i = 0; i < client.waiting.size() && client.lost != 0; ++i) {
        auto& waiting = client.waiting[i];
        if (!waiting.lost) continue;
        if (!parts_.member.takes_writes()) return parts_.availability.wait(client), false;
        waiting.lost = false;
        --client.lost;
        if (waiting.what == Waiting::For::kBarrier) {
            waiting.group = parts_.member.syncs().join(client.id);
            parts_.member.ask_sync(out);
            continue;
        }
        ZABD_ASSERT(waiting.what == Waiting::For::kWrite);
        lost_writes_.sent(waiting);
        if (waiting.op == OpCode::kCreateSession) {
            submit_create_session(client, out);
            continue;
        }
        if (!parts_.member.has_room_for(waiting.op, waiting.frame.size())) {
            ++core_.status.writes_refused;
            out.items.emplace_back(client.hit(Limit::kDisk));
            waiting.what = Waiting::For::kRefusal;
            waiting.error = ErrorCode::kSystemError;
            continue;
        }
        const auto request = parse_request(waiting.frame, waiting.since);
        ZABD_ASSERT(request);
        submit(client, request->header, request->body, out);
    }
    return true;
}

}  // namespace zabd::core
