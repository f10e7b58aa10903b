// When a client's frames are executed and its events sent: at once, or in its turn.
#include "core/clients/client_sessions.hpp"

namespace zabd::core {
namespace {

bool takes_frames(const Client& client) {
    return (client.phase == Client::Phase::kOpen || client.phase == Client::Phase::kNew) && client.lost == 0;
}

}  // namespace

ClientSessions::Sequel ClientSessions::receive(Client& client, std::string_view frame, Outputs& out) {
    using enum Client::Phase;
    const bool is_next = takes_frames(client) && client.held.empty() && client.events.empty();
    const bool at_once = is_next && availability_.answers(client) && (core_.work.left() || client.phase == kNew) &&
                         pacing_.judge(client, frame, out) == Pacing::Verdict::kNow;
    if (at_once || may_overtake(client, frame, out)) {
        const bool was_open = client.phase == kOpen;
        dispatch(client, frame, core_.now.monotonic, out);
        const bool ordinary = was_open && client.phase == kOpen && client.barriers == 0 && member_.serving();
        return ordinary ? Sequel::kNone : Sequel::kAny;
    }
    // The client is alive, whatever becomes of its frame.
    if (client.phase == kOpen || (client.phase == kResuming && member_.serving())) (void)touch(client);
    if (availability_.waited_enough(client)) return disconnector_.close(client, out), Sequel::kAny;
    backlog_.hold(client, frame, out);
    if (client.held.size() == 1) pacing_.add_turn(client);
    return Sequel::kAny;
}

/// A ping reads nothing, and its client gives up the connection if the answer is late.
bool ClientSessions::may_overtake(Client& client, std::string_view frame, Outputs& out) {
    const auto request = parse_request(frame, {});
    return request && request->header.op == wire::OpCode::kPing && client.phase == Client::Phase::kOpen &&
           client.lost == 0 && client.login != Client::Login::kChecking &&
           authentication_.has_enforced_identity(client) && availability_.vouches_for(client) &&
           pacing_.has_room(client, out);
}

/// A client that we do not read from shows by its reading that it is alive.
void ClientSessions::on(const SentToClient& sent, Outputs&) {
    pacing_.on(sent);
    auto* client = connections_.find(sent.connection);
    if (client && client->paused && client->phase == Client::Phase::kOpen) (void)touch(*client);
}

bool ClientSessions::take_new_turns(Outputs& out) {
    if (!pacing_.has_turns() || turns_left_over_) return false;
    take_turns(out);
    return !turns_left_over_;
}

/// If events come about faster than we can send them, transactions are slowed down, and the writers with them. That
/// does not happen for a client that reads slowly: it has no room, and so it has no turn.
void ClientSessions::take_turns(Outputs& out) {
    const bool crowded = events_.bytes() > core_.options.event_bytes_max / 2;
    bool late = false;
    while (pacing_.has_turns() && core_.work.left() && core_.pipeline.is_whole()) {
        pacing_.give_turn([&](Client& client) {
            if (!client.events.empty() && pacing_.has_room(client, out))
                late = late || crowded || core_.now.monotonic - client.events.front().fanout->since > kEventsLate;
            return take_turn(client, out);
        });
    }
    turns_left_over_ = pacing_.has_turns();
    core_.pipeline.set_pace(!late || !turns_left_over_ ? Pace::kFull : crowded ? Pace::kNone : Pace::kOnePerStep);
    backlog_.resume(connections_.all(), out);
}

bool ClientSessions::take_turn(Client& client, Outputs& out) {
    const auto end = core_.work.done() + core_.options.work_per_step / 16;
    if (!client.waiting.empty() && !answer_turns(client, out)) return true;
    do {
        if (!client.events.empty()) {
            if (!pacing_.has_room(client, out)) return false;
            events_.send_some(client, out);
            continue;
        }
        if (client.held.empty() || !takes_frames(client)) return false;
        const auto verdict = availability_.answers(client) ? pacing_.judge(client, client.held.front().frame, out)
                                                           : Pacing::Verdict::kNoWrites;
        if (verdict == Pacing::Verdict::kNoWrites) availability_.wait(client);
        if (verdict != Pacing::Verdict::kNow) return false;
        const auto held = backlog_.pop_held(client);
        dispatch(client, held.frame, held.since, out);
    } while (core_.work.done() < end);
    return !client.events.empty() || !client.held.empty();
}

Unfinished ClientSessions::unfinished() const {
    if (backlog_.size() == 0 && events_.empty()) return Unfinished::kNothing;
    const bool only_held = backlog_.under_way() == 0 && !availability_.any_waits() && member_.available();
    return only_held ? Unfinished::kSlowClients : Unfinished::kRequests;
}

}  // namespace zabd::core
