#include "core/clients/pacing.hpp"

#include "core/clients/event_queues.hpp"
#include "core/clients/reads.hpp"
#include "core/request.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {

Pacing::Verdict Pacing::judge(Client& client, std::string_view frame, Outputs& out) {
    using enum Verdict;
    const bool no_writes = !core_.pipeline.may_prepare() && member_.available() && !member_.takes_writes();
    if (client.phase == Client::Phase::kNew) return no_writes ? kNoWrites : kNow;
    if (client.login == Client::Login::kChecking) return kLater;  // it may need the identity
    if (!has_room(client, out)) return kLater;
    if (client.waiting.empty() && !no_writes && !buffers_full_ && !tenants_.any()) return kNow;

    const auto request = parse_request(frame, {});
    if (!request) return kNow;
    const bool writes = is_write(request->header.op);
    if (writes && no_writes) return kNoWrites;
    // A write behind a sync that is not confirmed yet could be applied first, and the read before it would see it.
    if (writes && client.barriers != 0 && !core_.pipeline.alone()) return kLater;
    const auto answer = writes ? 0 : answer_bytes(*request, core_.pipeline.state(), client.session);
    answer_bytes_judged_ = answer;
    const auto large = core_.options.large_answer_bytes;
    const bool promises = !client.waiting.empty() && is_answered_here(request->header.op);
    if (promises && client.promised_bytes + answer + client.write_bytes_max > large) return kLater;
    if (buffers_full_ && answer > large) return waiting_for_buffers_.insert(client.id), kLater;
    if (!tenants_.any()) return kNow;
    if (handing_over_) return tenants_.wave_through(client.id), kNow;
    return tenants_.lets_pass(client, *request, answer, out) ? kNow : kLater;
}

/// The client's own writes may make a node that much larger.
std::size_t Pacing::promised_bytes(const Client& client, const Request& read) const {
    if (client.waiting.empty()) return answer_bytes(read, core_.pipeline.state(), client.session);
    return answer_bytes_judged_ + client.write_bytes_max;
}

/// The shell is asked when half of the room is used, so that a client that reads never has to wait for its answer.
bool Pacing::has_room(Client& client, Outputs& out) const {
    const auto usual = core_.options.send_room_bytes;
    const auto room = buffers_full_ ? usual / 32 : handing_over_ ? usual * 64 : usual;
    if (client.unsent_bytes <= room / 2) return true;
    if (!std::exchange(client.awaits_sent, true)) out.items.emplace_back(AwaitSent{client.id});
    return client.unsent_bytes < room;
}

void Pacing::add_turn(Client& client) {
    if (!std::exchange(client.in_turns, true)) turns_.add(client.id, client.turn_finish, cost_of_next(client));
}

void Pacing::add_turn(ConnectionId connection) {
    if (const auto found = clients_.find(connection); found != clients_.end()) add_turn(found->second);
}

std::uint64_t Pacing::cost_of_next(const Client& client) const {
    if (!client.events.empty()) return Work::kRecipient + Work::of_bytes(client.events.front().fanout->frames.size());
    const bool barrier = !client.waiting.empty() && client.waiting.front().what == Waiting::For::kBarrier;
    if ((!barrier && client.held.empty()) || client.phase != Client::Phase::kOpen) return 0;
    const auto request = parse_request(barrier ? client.waiting.front().frame : client.held.front().frame, {});
    if (!request) return 0;
    return Work::of_bytes(request->frame.size() + answer_bytes(*request, core_.pipeline.state(), client.session));
}

void Pacing::on(const SentToClient& sent) {
    const auto found = clients_.find(sent.connection);
    if (found == clients_.end()) return;
    auto& client = found->second;
    client.unsent_bytes -= std::min(sent.bytes, client.unsent_bytes);  // a predecessor may have left some
    client.awaits_sent = false;
    if (!client.held.empty() || !client.events.empty()) add_turn(client);
}

void Pacing::on(const SendBuffersFull& buffers) {
    buffers_full_ = buffers.full;
    if (buffers_full_) return;
    for (const auto connection : std::exchange(waiting_for_buffers_, {})) add_turn(connection);
}

void Pacing::on(const HandingOver& handing) {
    handing_over_ = handing.now;
    for (auto& [id, client] : clients_)
        if (!client.held.empty() || !client.events.empty()) add_turn(client);
}

void Pacing::time_passed() {
    while (const auto connection = tenants_.next_woken()) add_turn(*connection);
}

}  // namespace zabd::core
