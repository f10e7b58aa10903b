// What happens to clients when the leader is lost, and when there is one again.
//
// Without a leader nothing is answered but what turns out to have been committed. Connections stay, and what clients
// send is kept in order. Once this server serves again:
//   1. It closes the connections whose sessions may have been attached elsewhere meanwhile (hazard Z-66). Where the
//      history has a record of that, it has done so while applying it. If records may be missing, because a leader
//      since wrote none or a snapshot has skipped them, it closes all.
//   2. It asks the leader about every other session that is connected here (or itself, if it leads). The question takes
//      a session from nobody.
//   3. For each session that is still open and ours it submits the writes again, in order, that it had submitted and
//      not seen applied. Such a write is in no history and never will be: this server has the new leader's whole
//      history; what reached the same leader over an earlier link was committed before it answered (2); and it takes
//      nothing more from that link (hazard Z-44). lost_writes.hpp bounds how often.
//   4. Then it handles the frames that were kept.
// Frames are also kept while a leader is there but does not confirm this server. lease.hpp says when that is, and when
// connections are closed. In read-only mode, clients that accept it may connect again to read after Options::hold_max.
#include "base/text.hpp"
#include "core/clients/client_sessions.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {

void ClientSessions::leader_lost() {
    lost_writes_.leader_lost(core_.zab().zxid_proposed().counter() >= core_.options.counter_max);
    for (auto& [id, client] : connections_.all()) {
        if (client.phase == Client::Phase::kOpen) client.phase = Client::Phase::kResuming;
        for (std::size_t i = 0; i < client.waiting.size(); ++i) {
            auto& waiting = client.waiting[i];
            using enum Waiting::For;
            if (waiting.lost || (waiting.what != kWrite && waiting.what != kBarrier)) continue;
            waiting.lost = true;
            ++client.lost;
        }
    }
}

void ClientSessions::leader_found(AttachmentsSeen seen, Outputs& out) {
    begin_session_ids();
    end_read_only(out);
    if (seen != AttachmentsSeen::kAll) drop_unproven(seen == AttachmentsSeen::kNotAll, out);
    for (const auto id : connections_.in_order()) resume(connections_.at(id), out);
}

/// A session that is just being opened is known to no client yet. Requests to reconnect stay after a start, when all
/// clients wait for some member: a stale one can cost its client a connection, but it carries no write.
void ClientSessions::drop_unproven(bool connecting_too, Outputs& out) {
    using enum Client::Phase;
    for (const auto id : connections_.in_order()) {
        auto& client = connections_.at(id);
        if (client.phase == kNew) {
            client.may_be_outdated = client.may_be_outdated || (connecting_too && !client.held.empty());
        } else if (client.phase != kOpening) {
            disconnector_.close(client, out);
        }
    }
}

void ClientSessions::resume(Client& client, Outputs& out) {
    using enum Client::Phase;
    if (client.phase == kNew || client.phase == kClosing) return;
    if (client.phase == kOpen) client.phase = kResuming;
    const bool resumes = client.phase != kValidating;
    if (member_.leads() && (resumes || core_.pipeline.alone()))
        return validated(client, core_.pipeline.accepts(client.session), out);
    const wire::SessionTouch touch{client.session, static_cast<std::int32_t>(client.timeout.count())};
    member_.ask_validity({touch, wire::Revalidation::Claim{resumes, client.attached_at}}, client.id, out);
}

/// Nobody can say any more which events clients have missed, what became of their writes, or where they have gone. They
/// get the events when they set their watches again.
void ClientSessions::state_replaced(Outputs& out) {
    event_history_.skip_to(core_.zxid_applied());
    events_.seal();
    tenants_.follow_rules(out);  // the new tree has to count for its subtrees
    drop_unproven(member_.has_served(), out);
    for (const auto id : connections_.in_order())
        if (auto& client = connections_.at(id); client.lost != 0) disconnector_.close(client, out);
}

void ClientSessions::drop_suspect(Outputs& out) {
    auto* suspect = lost_writes_.judge(connections_.all());
    if (!suspect) return;
    out.items.emplace_back(Event{Event::Kind::kWarning, suspect->session, core_.zxid_applied(),
                                 "closing the connection of session=" + hex(suspect->session) + " from " +
                                     suspect->status.address +
                                     ": the leader was lost each time that its write was sent"});
    disconnector_.close(*suspect, out);
}

void ClientSessions::use_answers(Outputs& out) {
    while (const auto answer = member_.next_validity())
        if (auto* client = connections_.find(answer->connection)) validated(*client, answer->valid, out);
}

// --- without a leader ------------------------------------------------------------------------------------------------

void ClientSessions::time_passed(Outputs& out) {
    loads_.time_passed();
    if (availability_.in_doubt()) {
        const bool no_leader =
            !member_.serving() && core_.now.monotonic - member_.unserved_since() >= core_.options.hold_max;
        // An empty tree would tell readers that everything has been deleted.
        if (no_leader && core_.options.read_only_enabled && core_.zab().hard_state().has_history) {
            begin_read_only(out);
        } else {
            turn_away_waiting(out);
        }
    }
    tenants_.follow_rules(out);
    pacing_.time_passed();
    disconnector_.close_for_memory(out);
    for (const auto session : read_only_.expire_readers(core_.now.monotonic)) disconnector_.disconnect(session, out);
    renewal_.follow_members(core_.zab().hard_state().mixed(), core_.zxid_applied(), out);
    for (auto* client : renewal_.take_due(member_.available())) disconnector_.close(*client, out);
}

/// A new connection is not closed before it sends a frame: it might send a four-letter word.
void ClientSessions::turn_away_waiting(Outputs& out) {
    constexpr Millis kLookEvery{50};
    if (core_.now.monotonic < turn_away_at_) return;
    turn_away_at_ = core_.now.monotonic + kLookEvery;
    std::vector<ConnectionId> late;
    for (const auto& [id, client] : connections_.all()) {
        const bool silent = client.phase == Client::Phase::kNew && client.held.empty();
        if (!silent && availability_.waited_enough(client)) late.push_back(id);
    }
    std::ranges::sort(late);
    for (const auto id : late) disconnector_.close(connections_.at(id), out);
}

/// A client learns when it connects whether it may write, so it has to connect again.
void ClientSessions::begin_read_only(Outputs& out) {
    read_only_.begin();
    for (const auto id : connections_.in_order())
        if (auto& client = connections_.at(id); client.phase != Client::Phase::kNew) disconnector_.close(client, out);
    out.items.emplace_back(Event{Event::Kind::kRole, SessionId::kNone, core_.zxid_applied(), "read-only: no leader",
                                 RoleTaken{.state = ServerState::kReadOnly}});
}

/// Closes read-only clients so that they reconnect read-write.
void ClientSessions::end_read_only(Outputs& out) {
    if (!read_only_.active()) return;
    read_only_.end();
    for (const auto id : connections_.in_order())
        if (auto& client = connections_.at(id); client.greeted_read_only) disconnector_.close(client, out);
}

// --- frames that wait ------------------------------------------------------------------------------------------------

void ClientSessions::take_up_held(Outputs& out) {
    for (const auto id : availability_.take_woken())
        if (auto* client = connections_.find(id)) take_up(*client, out);
    backlog_.resume(connections_.all(), out);
}

void ClientSessions::take_up(Client& client, Outputs& out) {
    if (client.lost != 0 && !submit_lost(client, out)) return;
    if (!answer_turns(client, out) || !client.held.empty()) pacing_.add_turn(client);
}

/// False: the rest has to wait.
bool ClientSessions::submit_lost(Client& client, Outputs& out) {
    using enum Client::Phase;
    if (client.phase != kOpen && client.phase != kOpening) return false;
    // By index, as a submitted write may end the connection.
    for (std::size_t i = 0; i < client.waiting.size() && client.lost != 0; ++i) {
        auto& waiting = client.waiting[i];
        if (!waiting.lost) continue;
        if (!member_.takes_writes()) return availability_.wait(client), false;
        waiting.lost = false;
        --client.lost;
        if (waiting.what == Waiting::For::kBarrier) {
            waiting.group = member_.syncs().join(client.id);
            member_.ask_sync(out);
            continue;
        }
        lost_writes_.sent(waiting);
        if (waiting.op == wire::OpCode::kCreateSession) {
            const auto timeout = wire::encoded(static_cast<std::int32_t>(client.timeout.count()));
            submit(client, {waiting.xid, waiting.op}, timeout, out);
            continue;
        }
        if (!member_.has_room_for(waiting.op, waiting.frame.size())) {
            ++core_.status.writes_refused;
            out.items.emplace_back(client.hit(Limit::kDisk));
            waiting.what = Waiting::For::kRefusal;
            waiting.error = wire::ErrorCode::kSystemError;
            continue;
        }
        const auto request = parse_request(waiting.frame, waiting.since);
        submit(client, request->header, request->body, out);
    }
    return true;
}

}  // namespace zabd::core
