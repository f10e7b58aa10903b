// A session's requests, in their order.
#include "base/assert.hpp"
#include "core/clients/client_sessions.hpp"
#include "core/clients/reads.hpp"
#include "core/clients/set_watches.hpp"
#include "core/clients/write_replies.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {
namespace {

using wire::ErrorCode;
using wire::OpCode;

/// Whether a transaction of this type can be the result of the request. The end of a session, for example, may have the
/// same xid as a request of its client.
bool may_become(OpCode op, OpCode txn) { return txn == OpCode::kError || txn == op; }

bool lacks_ephemerals(const Options& options, SessionId session) {
    return !options.own_sessions_make_ephemerals && began_at(session, options.server);
}

/// The front of the queue can be answered at once.
bool is_turn_next(const Client& client) {
    using enum Waiting::For;
    return !client.waiting.empty() && (client.waiting.front().what == kTurn || client.waiting.front().what == kRefusal);
}

}  // namespace

void ClientSessions::handle_request(Client& client, std::string_view frame, Instant since, Outputs& out) {
    auto parsed = parse_request(frame, since);
    if (!parsed) return disconnector_.close(client, out);
    auto& request = *parsed;
    const auto op = request.header.op;
    client.status.last_op = op;
    if (request.header.xid >= 0) client.status.last_xid = request.header.xid;

    if (op == OpCode::kAuth || op == OpCode::kSasl) {
        const auto verdict = op == OpCode::kAuth ? authentication_.handle_auth(client, request, out)
                                                 : authentication_.handle_sasl(client, request, out);
        if (verdict == Authentication::Verdict::kClose) disconnector_.close(client, out);
        return;
    }
    if (!authentication_.has_enforced_identity(client)) {
        replies_.send_header(client, request, Zxid{}, ErrorCode::kSessionClosedRequireAuth, out);
        return disconnector_.close(client, out);
    }
    // If the session has ended there is no answer: the client learns it when its connection ends.
    if (!touch(client)) return void(client.dropped = true);
    if (!tenants_.admits_session(client, out)) {
        if (member_.takes_writes()) submit(client, {0, OpCode::kCloseSession}, {}, out);
        return disconnector_.close(client, out);
    }
    if (op == OpCode::kPing) {
        request.header.xid = wire::kXidPing;
        const auto shown = client.events.empty() ? core_.zxid_applied() : client.events.front().fanout->before;
        return replies_.send_header(client, request, shown, ErrorCode::kOk, out);
    }
    if (read_only_.active() && (is_write(op) || op == OpCode::kSync))
        return handle_write_read_only(client, request, out);
    if (is_write(op)) return handle_write(client, request, out);
    if (is_answered_here(op)) return handle_read(client, request, out);
    refuse_unknown(client, request, out);
}

void ClientSessions::refuse_unknown(Client& client, const Request& request, Outputs& out) {
    replies_.send_header(client, request, kZxidUnknown, ErrorCode::kUnimplemented, out);
    disconnector_.close(client, out);
}

// --- writes ----------------------------------------------------------------------------------------------------------

void ClientSessions::handle_write(Client& client, const Request& request, Outputs& out) {
    const auto op = request.header.op;
    loads_.note(client, request);
    if (!member_.has_room_for(op, request.frame.size())) {
        ++core_.status.writes_refused;
        out.items.emplace_back(client.hit(Limit::kDisk));
        return refuse_write(client, request, ErrorCode::kSystemError, out);
    }
    if (member_.may_follow_zookeeper() && !znode::zookeeper_can_parse(op, request.body))
        return refuse_write(client, request, ErrorCode::kMarshallingError, out);
    if (core_.zab().hard_state().mixed() && request.frame.size() > core_.options.zookeeper.request_bytes_max) {
        out.items.emplace_back(client.hit(Limit::kTransactionBytes));
        return refuse_write(client, request, ErrorCode::kMarshallingError, out);
    }
    if (lacks_ephemerals(core_.options, client.session) && !znode::ephemerals_asked_for(op, request.body).empty())
        return refuse_write(client, request, ErrorCode::kEphemeralOnLocalSession, out);
    if (!tenants_.admits_write(client, request, out))
        return refuse_write(client, request, ErrorCode::kSystemError, out);
    Waiting waiting{.what = Waiting::For::kWrite, .xid = request.header.xid, .op = op, .since = request.since};
    waiting.bytes = static_cast<std::uint32_t>(request.frame.size());
    if (!core_.pipeline.alone() || core_.options.audit) waiting.frame = request.frame;
    lost_writes_.sent(waiting);
    backlog_.push(client, std::move(waiting), out);
    submit(client, request.header, request.body, out);
}

void ClientSessions::submit(Client& client, const wire::RequestHeader& header, std::string_view body, Outputs& out) {
    member_.submit({client.session, header.xid, client.identities, core_.now.wall}, header.op, body, out);
}

/// Without a leader a client can do nothing but close a session that only this server knows.
void ClientSessions::handle_write_read_only(Client& client, const Request& request, Outputs& out) {
    if (request.header.op != OpCode::kCloseSession || !read_only_.remove_reader(client.session))
        return refuse_write(client, request, ErrorCode::kNotReadOnly, out);
    replies_.send_header(client, request, core_.zxid_applied(), ErrorCode::kOk, out);
    disconnector_.close(client, out);
}

/// Before anything of it is in the log. The client hears of it in the request's turn.
void ClientSessions::refuse_write(Client& client, const Request& request, ErrorCode error, Outputs& out) {
    const auto& header = request.header;
    audit_.refused(client, header.op, request.body, error, out);
    if (client.waiting.empty()) return replies_.send_header(client, request, core_.zxid_applied(), error, out);
    backlog_.push(
        client,
        {.what = Waiting::For::kRefusal, .xid = header.xid, .op = header.op, .error = error, .since = request.since},
        out);
}

void ClientSessions::refused(SessionId session, Xid xid, ErrorCode error, Outputs& out) {
    auto* client = connections_.owner_of(session);
    for (std::size_t i = 0; client && i < client->waiting.size(); ++i) {
        auto& waiting = client->waiting[i];
        if (waiting.what != Waiting::For::kWrite || waiting.xid != xid || waiting.lost) continue;
        const auto request = parse_request(waiting.frame, waiting.since);
        if (!request) return disconnector_.close(*client, out);  // its createSession
        audit_.refused(*client, waiting.op, request->body, error, out);
        waiting.what = Waiting::For::kRefusal;
        waiting.error = error;
        while (is_turn_next(*client)) answer_turn(*client, out);  // the next write's transaction may follow at once
        return take_up(*client, out);
    }
}

void ClientSessions::applied(const Applied& applied, bool expired, Outputs& out) {
    const auto& header = applied.header;
    ZABD_ASSERT(applied.whole == (header.zxid == core_.zxid_applied()));
    if (header.type == OpCode::kCreateSession) read_only_.remove_reader(header.session);
    for (auto* client : events_.add(applied)) pacing_.add_turn(*client);
    if (std::ranges::count(core_.pipeline.changes().triggers, znode::kLimitsPath, &znode::Trigger::path) != 0)
        tenants_.follow_rules(out);
    if (applied.whole) answer_write(header, out);
    if (!core_.options.audit) return;
    const bool connected = connection_of(header.session) != ConnectionId::kNone;
    audit_.own(applied, {.expired = expired, .ours = connected, .leads = member_.leads()}, out);
}

void ClientSessions::remember_events(const Applied& applied) {
    if (!applied.exact) return event_history_.skip_to(applied.header.zxid);
    event_history_.add(applied.header.zxid, core_.pipeline.changes().triggers, core_.pipeline.state().acls);
}

void ClientSessions::answer_write(const wire::TxnHeader& header, Outputs& out) {
    auto* client = connections_.owner_of(header.session);
    if (!client || client->waiting.empty()) return;
    // Only the front can be the request: a session's writes commit in the order in which it sent them.
    const auto& front = client->waiting.front();
    const bool is_its_result = front.what == Waiting::For::kWrite && front.xid == header.xid &&
                               header.zxid > client->attached_at && may_become(front.op, header.type);
    if (!is_its_result) return;
    events_.send_all(*client, out);
    const auto done = backlog_.pop(*client);
    tenants_.answered(*client, done.xid);
    const auto& results = core_.pipeline.changes().results;
    const bool failed = header.type == OpCode::kError;
    audit_.applied(*client, done, header, out);
    if (failed && results.front().error == ErrorCode::kSessionMoved) return disconnector_.close(*client, out);
    if (done.op == OpCode::kCreateSession) {
        if (failed) return disconnector_.close(*client, out);
        client->attached_at = header.zxid;
        greet(*client, out);
    } else {
        ReplyWriter writer(out.bytes);
        const auto error = write_reply(done.op, header.type, results, writer.encoder());
        replies_.send_reply(*client, writer, {{done.xid, core_.zxid_applied(), error}, done.since, false, done.op},
                            out);
    }
    // Even without a leader: the next write may have committed already, and a read before it must not see that.
    while (is_turn_next(*client)) answer_turn(*client, out);
    take_up(*client, out);
}

// --- reads -----------------------------------------------------------------------------------------------------------

void ClientSessions::handle_read(Client& client, const Request& request, Outputs& out) {
    const auto& header = request.header;
    const bool alone = core_.pipeline.alone();
    // On a standalone server nobody can know more: there a sync waits for what is in flight here. So does a read after a
    // reconnect, which needs no transaction there, as writes of the former connection may be among that.
    const bool must_not_be_stale =
        header.op == OpCode::kSync || (alone && client.attached_at > core_.zxid_applied()) ||
        (core_.options.linearizable_reads && !alone && !read_only_.active() && is_read(header.op));
    const bool barrier = must_not_be_stale && (!alone || core_.zab().zxid_proposed() > core_.zxid_applied());
    if (client.waiting.empty() && !barrier) return answer_read(client, request, out);
    Waiting waiting{.xid = header.xid, .op = header.op, .since = request.since, .frame = std::string(request.frame)};
    waiting.bytes =
        static_cast<std::uint32_t>(std::min(pacing_.promised_bytes(client, request), core_.options.large_answer_bytes));
    if (barrier) {
        waiting.what = Waiting::For::kBarrier;
        auto& syncs = member_.syncs();
        waiting.group = alone ? syncs.join_confirmed(client.id, core_.zab().zxid_proposed()) : syncs.join(client.id);
    }
    backlog_.push(client, std::move(waiting), out);
    if (barrier) member_.ask_sync(out);
}

void ClientSessions::answer_read(Client& client, const Request& request, Outputs& out) {
    const auto op = request.header.op;
    const ReadContext context{core_.pipeline.state(),          watches_, client, core_.work, out,
                              core_.options.prepare.check_acls};
    const auto bytes_before = out.bytes.size();
    const auto work_before = core_.work.done();
    ReadOutcome outcome;
    if (op == OpCode::kSetWatches || op == OpCode::kSetWatches2) {
        outcome.error = set_watches(op, request.body, context, event_history_,
                                    [&](Zxid zxid, wire::EventType type, std::string_view path) {
                                        replies_.send_missed_event(client, zxid, type, path, out);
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
    replies_.send_reply(
        client, writer,
        {{request.header.xid, core_.zxid_applied(), outcome.error}, request.since, outcome.keep_body, op}, out);
    loads_.note(client, request, {out.bytes.size() - bytes_before, core_.work.done() - work_before});
}

// --- order -----------------------------------------------------------------------------------------------------------

/// In an ensemble no write is submitted behind a barrier, so it may wait for work. What follows it may not.
bool ClientSessions::answer_turns(Client& client, Outputs& out) {
    while (!client.waiting.empty() && client.phase == Client::Phase::kOpen) {
        const auto& front = client.waiting.front();
        const bool barrier = front.what == Waiting::For::kBarrier;
        if (front.what == Waiting::For::kWrite) break;
        if (barrier && (front.lost || !member_.syncs().passed(front.group))) break;
        if (!availability_.answers(client)) return availability_.wait(client), true;
        if (barrier && !core_.pipeline.alone() && !core_.work.left()) return false;
        answer_turn(client, out);
    }
    return true;
}

void ClientSessions::answer_turn(Client& client, Outputs& out) {
    events_.send_all(client, out);
    const auto turn = backlog_.pop(client);
    tenants_.answered(client, turn.xid);
    if (turn.what == Waiting::For::kRefusal) {
        const Request refused{.header{turn.xid, turn.op}, .body{}, .frame{}, .since = turn.since};
        return replies_.send_header(client, refused, core_.zxid_applied(), turn.error, out);
    }
    const auto request = parse_request(turn.frame, turn.since);
    ZABD_ASSERT(request);
    answer_read(client, *request, out);
}

void ClientSessions::release_syncs(Outputs& out) {
    auto& syncs = member_.syncs();
    while (syncs.one_passes(core_.zxid_applied()))
        for (const auto id : syncs.next_passed(core_.zxid_applied()))
            if (auto* client = connections_.find(id)) take_up(*client, out);
}

}  // namespace zabd::core
