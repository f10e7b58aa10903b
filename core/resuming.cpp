// What happens to clients when the leader is lost, and when there is one again.
//
// Without a leader nothing is answered but what turns out to have been committed. Connections stay, and what clients
// send is kept in order. Once this server serves again:
//   1. It asks the leader about every session that is connected here (or itself, if it leads).
//   2. For each session that is still open it submits the writes again, in order, that it had submitted and not seen
//      applied. Such a write is in no history and never will be: this server has the new leader's whole history; what
//      reached the same leader over an earlier link was committed before it answered (1); and it takes nothing more
//      from that link (hazard Z-44).
//   3. Then it handles the frames that were kept.
// If there is no leader within Options::hold_max, connections are closed; beside ZooKeeper servers they may wait longer.
// In read-only mode, clients that accept it may then connect again to read.
#include "core/client_sessions.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {

std::vector<ConnectionId> ClientSessions::connections_in_order() const {
    std::vector<ConnectionId> ids;
    ids.reserve(clients_.size());
    for (const auto& [id, client] : clients_) ids.push_back(id);
    std::ranges::sort(ids);
    return ids;
}

void ClientSessions::leader_lost() {
    for (auto& [id, client] : clients_) {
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

void ClientSessions::leader_found(Outputs& out) {
    given_up_ = false;
    begin_session_ids();
    end_read_only(out);
    for (const auto id : connections_in_order()) resume(*find(id), out);
}

void ClientSessions::resume(Client& client, Outputs& out) {
    using enum Client::Phase;
    if (client.phase == kNew || client.phase == kClosing) return;
    if (client.phase == kOpen) client.phase = kResuming;
    if (member_.leads()) {
        validated(client, core_.pipeline.accepts(client.session), out);
    } else {
        member_.ask_validity(client.session, client.timeout, client.id, out);
    }
}

/// Clients that watch miss events, so they are disconnected: they get them when they set their watches again. So are
/// clients that wait for the answer to a write, which nobody can know any more.
void ClientSessions::state_replaced(Outputs& out) {
    event_history_.skip_to(core_.zxid_applied());
    for (const auto id : connections_in_order()) {
        auto& client = *find(id);
        if (watches_.count_of(id) != 0 || client.lost != 0) close(client, out);
    }
}

void ClientSessions::use_answers(Outputs& out) {
    while (const auto answer = member_.next_validity())
        if (auto* client = find(answer->connection)) validated(*client, answer->valid, out);
}

// --- without a leader ------------------------------------------------------------------------------------------------

void ClientSessions::time_passed(Outputs& out) {
    const auto now = core_.now.monotonic;
    const auto give_up_at = given_up_ ? give_up_next_ : member_.unserved_since() + core_.options.hold_max;
    if (!member_.serving() && now >= give_up_at) give_up(out);
    forget_silent_readers(out);
    renew_passwords(out);
}

/// An election among ZooKeeper servers may take seconds. A client waits for its end as long as it keeps half of its
/// session timeout to find another server, in case only this one has no leader.
Millis ClientSessions::hold_max(const Client& client) const {
    const auto usual = core_.options.hold_max;
    const bool slow = core_.zab().hard_state().mixed() && !core_.options.read_only_enabled;
    return slow ? std::max(usual, client.timeout / 2) : usual;
}

bool ClientSessions::waited_enough(const Client& client) const {
    return core_.now.monotonic - member_.unserved_since() >= hold_max(client);
}

void ClientSessions::give_up(Outputs& out) {
    const bool first = !std::exchange(given_up_, true);
    read_only_ = core_.options.read_only_enabled;
    give_up_next_ = Instant::max();
    for (const auto id : connections_in_order()) {
        auto& client = *find(id);
        if (!waited_enough(client)) {
            give_up_next_ = std::min(give_up_next_, member_.unserved_since() + hold_max(client));
        } else if (!read_only_ || client.phase != Client::Phase::kNew) {
            // A client learns when it connects whether it may write, so it has to connect again.
            close(client, out);
        }
    }
    if (first && read_only_)
        out.items.emplace_back(
            Event{Event::Kind::kRole, SessionId::kNone, core_.zxid_applied(), "read-only: no leader"});
}

/// Closes read-only clients so that they reconnect read-write.
void ClientSessions::end_read_only(Outputs& out) {
    if (!std::exchange(read_only_, false)) return;
    for (const auto id : connections_in_order())
        if (auto& client = *find(id); client.greeted_read_only) close(client, out);
}

void ClientSessions::forget_silent_readers(Outputs& out) {
    for (auto reader = readers_.begin(); reader != readers_.end();) {
        if (reader->second > core_.now.monotonic) {
            ++reader;
            continue;
        }
        disconnect(reader->first, out);
        reader = readers_.erase(reader);
    }
}

// --- frames that wait ------------------------------------------------------------------------------------------------

void ClientSessions::hold(Client& client, std::string_view frame, Outputs& out) {
    backlog_.hold(client, frame, out);
    if (!answers()) wait_for_leader(client);
}

void ClientSessions::wait_for_leader(const Client& client) { waiting_for_leader_.insert(client.id); }

void ClientSessions::take_up_held(Outputs& out) {
    if (!waiting_for_leader_.empty() && answers()) {
        for (const auto id : std::exchange(waiting_for_leader_, {}))
            if (auto* client = find(id)) take_up(*client, out);
    }
    backlog_.resume(clients_, out);
}

void ClientSessions::take_up(Client& client, Outputs& out) {
    using enum Client::Phase;
    if (client.lost != 0 && !submit_lost(client, out)) return;
    answer_turns(client, out);
    while (!client.held.empty() && (client.phase == kNew || client.phase == kOpen)) {
        if (must_wait(client, client.held.front().frame)) return;
        if (!answers()) return wait_for_leader(client);
        const auto held = backlog_.pop_held(client);
        dispatch(client, held.frame, held.since, out);
    }
}

/// False: the rest has to wait.
bool ClientSessions::submit_lost(Client& client, Outputs& out) {
    using enum Client::Phase;
    if (client.phase != kOpen && client.phase != kOpening) return false;
    // By index, as a submitted write may end the connection.
    for (std::size_t i = 0; i < client.waiting.size() && client.lost != 0; ++i) {
        auto& waiting = client.waiting[i];
        if (!waiting.lost) continue;
        if (!member_.available()) return wait_for_leader(client), false;
        waiting.lost = false;
        --client.lost;
        if (waiting.what == Waiting::For::kBarrier) {
            waiting.group = member_.syncs().join(client.id);
            member_.ask_sync(out);
            continue;
        }
        if (waiting.op == wire::OpCode::kCreateSession) {
            const auto timeout = wire::encoded(static_cast<std::int32_t>(client.timeout.count()));
            submit(client, {waiting.xid, waiting.op}, timeout, out);
            continue;
        }
        if (!member_.has_room_for(waiting.op, waiting.frame.size())) {
            ++core_.status.writes_refused;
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
