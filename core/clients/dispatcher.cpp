#include "core/clients/dispatcher.hpp"

#include "base/assert.hpp"
#include "core/clients/reads.hpp"
#include "znode/prepare.hpp"

#include <utility>

namespace zabd::core {
namespace {

using wire::ErrorCode;
using wire::OpCode;

bool takes_frames(const Client& client) {
    return (client.phase == Client::Phase::kOpen || client.phase == Client::Phase::kNew) && client.lost == 0;
}

bool lacks_ephemerals(const Options& options, SessionId session) {
    return !options.own_sessions_make_ephemerals && began_at(session, options.server);
}

}  // namespace

// --- at once, or in its turn -----------------------------------------------------------------------------------------

Dispatcher::Sequel Dispatcher::receive(Client& client, std::string_view frame, Outputs& out) {
    using enum Client::Phase;
    ZABD_ASSERT(client.phase != kClosing);
    note_arrival(client, frame, out);
    const bool is_next = takes_frames(client) && client.held.empty() && client.events.empty();
    const bool at_once = is_next && parts_.availability.answers(client) &&
                         (core_.work.left() || client.phase == kNew) &&
                         parts_.pacing.judge(client, frame, out) == Pacing::Verdict::kNow;
    if (at_once || may_overtake(client, frame, out)) {
        const bool was_open = client.phase == kOpen;
        dispatch(client, frame, core_.now.monotonic, out);
        const bool ordinary = was_open && client.phase == kOpen && client.barriers == 0 && parts_.member.serving();
        return ordinary ? Sequel::kNone : Sequel::kAny;
    }
    // The client is alive, whatever becomes of its frame.
    if (client.phase == kOpen || (client.phase == kResuming && parts_.member.serving())) (void)touch(client);
    if (parts_.availability.waited_enough(client)) return parts_.disconnector.close(client, out), Sequel::kAny;
    parts_.backlog.hold(client, frame, out);
    if (client.held.size() == 1) parts_.pacing.add_turn(client);
    return Sequel::kAny;
}

void Dispatcher::note_arrival(Client& client, std::string_view frame, Outputs& out) {
    using enum Client::Phase;
    ++core_.status.traffic.received;
    ++client.status.traffic.received;
    if (client.phase == kNew && client.held.empty()) parts_.handshakes.preview(client, frame);
    // The leader may be about to expire a session that was silent for so long, before our next report reaches it.
    const auto silent = core_.now.monotonic - std::exchange(client.heard, core_.now.monotonic);
    if (silent > client.timeout / 2 && client.phase == kOpen && parts_.member.serving() && !parts_.member.leads() &&
        parts_.member.records_attachments())
        parts_.handshakes.ask_leader(client, out);
}

/// A ping reads nothing, and its client gives up the connection if the answer is late.
bool Dispatcher::may_overtake(Client& client, std::string_view frame, Outputs& out) const {
    const auto request = parse_request(frame, {});
    return request && request->header.op == OpCode::kPing && client.phase == Client::Phase::kOpen && client.lost == 0 &&
           client.login != Client::Login::kChecking && parts_.authentication.has_enforced_identity(client) &&
           parts_.availability.vouches_for(client) && parts_.pacing.has_room(client, out);
}

/// A client that we do not read from shows by its reading that it is alive.
void Dispatcher::note_reading(const Client& client) {
    if (client.paused && client.phase == Client::Phase::kOpen) (void)touch(client);
}

bool Dispatcher::touch(const Client& client) {
    if (parts_.read_only.active()) {
        if (!parts_.read_only.is_reader(client.session)) return core_.pipeline.sessions().is_open(client.session);
        parts_.read_only.keep_reader(client.session, core_.now.monotonic + client.timeout);
        return true;
    }
    if (!core_.pipeline.accepts(client.session)) return false;
    parts_.member.touch(client.session, client.timeout);
    return true;
}

/// If events come about faster than we can send them, transactions are slowed down, and the writers with them. That
/// does not happen for a client that reads slowly: it has no room, and so it has no turn.
void Dispatcher::take_turns(Outputs& out) {
    const bool crowded = parts_.events.bytes() > core_.options.event_bytes_max / 2;
    bool late = false;
    while (parts_.pacing.has_turns() && core_.work.left() && core_.pipeline.is_whole()) {
        parts_.pacing.give_turn([&](Client& client) {
            if (!client.events.empty() && parts_.pacing.has_room(client, out))
                late = late || crowded || core_.now.monotonic - client.events.front().fanout->since > kEventsLate;
            return take_turn(client, out);
        });
    }
    turns_left_over_ = parts_.pacing.has_turns();
    core_.pipeline.set_pace(!late || !turns_left_over_ ? Pace::kFull : crowded ? Pace::kNone : Pace::kOnePerStep);
}

bool Dispatcher::take_turn(Client& client, Outputs& out) {
    const auto end = core_.work.done() + core_.options.work_per_step / 16;
    if (!client.waiting.empty() && !parts_.order.answer_turns(client, out)) return true;
    do {
        if (!client.events.empty()) {
            if (!parts_.pacing.has_room(client, out)) return false;
            parts_.events.send_some(client, out);
            continue;
        }
        if (client.held.empty() || !takes_frames(client)) return false;
        const auto verdict = parts_.availability.answers(client)
                                 ? parts_.pacing.judge(client, client.held.front().frame, out)
                                 : Pacing::Verdict::kNoWrites;
        if (verdict == Pacing::Verdict::kNoWrites) parts_.availability.wait(client);
        if (verdict != Pacing::Verdict::kNow) return false;
        const auto held = parts_.backlog.pop_held(client);
        dispatch(client, held.frame, held.since, out);
    } while (core_.work.done() < end);
    return !client.events.empty() || !client.held.empty();
}

// --- execution -------------------------------------------------------------------------------------------------------

void Dispatcher::dispatch(Client& client, std::string_view frame, Instant since, Outputs& out) {
    ZABD_ASSERT(takes_frames(client));
    if (client.phase == Client::Phase::kNew) return parts_.handshakes.handle(client, frame, out);
    handle_request(client, frame, since, out);
}

void Dispatcher::handle_request(Client& client, std::string_view frame, Instant since, Outputs& out) {
    ZABD_ASSERT(client.login != Client::Login::kChecking);
    auto parsed = parse_request(frame, since);
    if (!parsed) return parts_.disconnector.close(client, out);
    auto& request = *parsed;
    const auto op = request.header.op;
    client.status.last_op = op;
    if (request.header.xid >= 0) client.status.last_xid = request.header.xid;

    if (op == OpCode::kAuth || op == OpCode::kSasl) return handle_login(client, request, out);
    if (!parts_.authentication.has_enforced_identity(client))
        return answer_last(client, request, Zxid{}, ErrorCode::kSessionClosedRequireAuth, out);
    // If the session has ended there is no answer: the client learns it when its connection ends.
    if (!touch(client)) return void(client.dropped = true);
    if (!parts_.tenants.admits_session(client, out)) {
        if (parts_.member.takes_writes()) parts_.order.end_session(client, out);
        return parts_.disconnector.close(client, out);
    }
    if (op == OpCode::kPing) {
        request.header.xid = wire::kXidPing;
        const auto shown = client.events.empty() ? core_.zxid_applied() : client.events.front().fanout->before;
        return parts_.replies.send_header(client, request, shown, ErrorCode::kOk, out);
    }
    ZABD_ASSERT(client.events.empty());
    if (parts_.read_only.active() && (is_write(op) || op == OpCode::kSync))
        return handle_write_read_only(client, request, out);
    if (is_write(op)) return handle_write(client, request, out);
    if (is_answered_here(op)) return parts_.order.add_read(client, request, out);
    answer_last(client, request, kZxidUnknown, ErrorCode::kUnimplemented, out);
}

void Dispatcher::handle_login(Client& client, const Request& request, Outputs& out) {
    const auto verdict = request.header.op == OpCode::kAuth ? parts_.authentication.handle_auth(client, request, out)
                                                            : parts_.authentication.handle_sasl(client, request, out);
    if (verdict == Authentication::Verdict::kClose) parts_.disconnector.close(client, out);
}

void Dispatcher::handle_write(Client& client, const Request& request, Outputs& out) {
    const auto op = request.header.op;
    parts_.loads.note(client, request);
    if (!parts_.member.has_room_for(op, request.frame.size())) {
        ++core_.status.writes_refused;
        out.items.emplace_back(client.hit(Limit::kDisk));
        return parts_.order.add_refusal(client, request, ErrorCode::kSystemError, out);
    }
    if (parts_.member.may_follow_zookeeper() && !znode::zookeeper_can_parse(op, request.body))
        return parts_.order.add_refusal(client, request, ErrorCode::kMarshallingError, out);
    if (core_.zab().hard_state().mixed() && request.frame.size() > core_.options.zookeeper.request_bytes_max) {
        out.items.emplace_back(client.hit(Limit::kTransactionBytes));
        return parts_.order.add_refusal(client, request, ErrorCode::kMarshallingError, out);
    }
    if (lacks_ephemerals(core_.options, client.session) && !znode::ephemerals_asked_for(op, request.body).empty())
        return parts_.order.add_refusal(client, request, ErrorCode::kEphemeralOnLocalSession, out);
    if (!parts_.tenants.admits_write(client, request, out))
        return parts_.order.add_refusal(client, request, ErrorCode::kSystemError, out);
    parts_.order.add_write(client, request, out);
}

/// Without a leader a client can do nothing but close a session that only this server knows.
void Dispatcher::handle_write_read_only(Client& client, const Request& request, Outputs& out) {
    if (request.header.op != OpCode::kCloseSession || !parts_.read_only.remove_reader(client.session))
        return parts_.order.add_refusal(client, request, ErrorCode::kNotReadOnly, out);
    answer_last(client, request, core_.zxid_applied(), ErrorCode::kOk, out);
}

void Dispatcher::answer_last(Client& client, const Request& request, Zxid zxid, ErrorCode error, Outputs& out) {
    parts_.replies.send_header(client, request, zxid, error, out);
    parts_.disconnector.close(client, out);
}

}  // namespace zabd::core
