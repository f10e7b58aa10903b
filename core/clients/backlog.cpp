#include "core/clients/backlog.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {

void Backlog::push(Client& client, Waiting&& waiting, Outputs& out) {
    ++size_;
    ++under_way_;
    under_way_bytes_ += waiting.frame.size();
    client.frame_bytes += waiting.frame.size();
    if (waiting.what == Waiting::For::kWrite) {
        client.write_bytes_max = std::max(client.write_bytes_max, std::exchange(waiting.bytes, 0));
    } else {
        client.promised_bytes += waiting.bytes;
    }
    if (waiting.what == Waiting::For::kBarrier) ++client.barriers;
    client.waiting.push_back(std::move(waiting));
    pause_if_too_much(client, out);
}

Waiting Backlog::pop(Client& client) {
    ZABD_ASSERT(size_ != 0 && !client.waiting.empty());
    auto front = client.waiting.pop_front();
    ZABD_ASSERT(client.frame_bytes >= front.frame.size());
    ZABD_ASSERT(!front.lost || client.lost != 0);
    ZABD_ASSERT(front.what != Waiting::For::kBarrier || client.barriers != 0);
    client.frame_bytes -= front.frame.size();
    if (front.lost) --client.lost;
    if (front.what == Waiting::For::kBarrier) --client.barriers;
    client.promised_bytes -= front.bytes;
    if (client.waiting.empty()) client.write_bytes_max = 0;
    --size_;
    --under_way_;
    under_way_bytes_ -= front.frame.size();
    note_less(client);
    return front;
}

void Backlog::hold(Client& client, std::string_view frame, Outputs& out) {
    client.held.push_back({core_.now.monotonic, std::string(frame)});
    client.frame_bytes += frame.size();
    client.held_bytes += frame.size();
    ++size_;
    pause_if_too_much(client, out);
}

Held Backlog::pop_held(Client& client) {
    ZABD_ASSERT(size_ != 0 && !client.held.empty());
    auto held = client.held.pop_front();
    ZABD_ASSERT(client.frame_bytes >= held.frame.size());
    client.frame_bytes -= held.frame.size();
    client.held_bytes -= held.frame.size();
    --size_;
    note_less(client);
    return held;
}

void Backlog::drop(Client& client) {
    ZABD_ASSERT(size_ >= client.queued());
    size_ -= client.queued();
    under_way_ -= client.waiting.size();
    under_way_bytes_ -= client.frame_bytes - client.held_bytes;
    client.waiting.clear();
    client.held.clear();
    client.lost = client.barriers = 0;
    client.frame_bytes = client.held_bytes = client.promised_bytes = 0;
    note_less(client);
}

void Backlog::pause_if_too_much(Client& client, Outputs& out) {
    if (client.paused || (!too_many_in_flight() && !has_too_much(client))) return;
    client.paused = true;
    resumable_.insert(client.id);
    out.items.emplace_back(PauseClient{client.id, true});
}

void Backlog::note_less(const Client& client) {
    if (client.paused && !has_too_much(client)) resumable_.insert(client.id);
}

std::size_t Backlog::write_bytes() const { return std::max(under_way_bytes_, core_.pipeline.in_flight().log_bytes()); }

/// Writes of connections that have gone count too: otherwise a client that reconnects again and again has no bound.
bool Backlog::too_many_in_flight() const {
    return std::max(under_way_, member_.in_flight()) > core_.options.outstanding_max ||
           write_bytes() > core_.options.in_flight_bytes_max;
}

bool Backlog::has_too_much(const Client& client) const {
    constexpr std::size_t kHeldMax = 128, kHeldBytesMax = 128 << 10;
    return client.frame_bytes > core_.options.client_queue_bytes_max || client.held_bytes > kHeldBytesMax ||
           client.held.size() > std::min(kHeldMax, core_.options.outstanding_max);
}

void Backlog::resume(Clients& clients, Outputs& out) {
    if (resumable_.empty() || too_many_in_flight()) return;
    for (const auto id : std::exchange(resumable_, {})) {
        auto& client = clients.at(id);
        if (has_too_much(client)) continue;
        client.paused = false;
        out.items.emplace_back(PauseClient{id, false});
    }
}

}  // namespace zabd::core
