#include "core/backlog.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {

void Backlog::push(Client& client, Waiting&& waiting, Outputs& out) {
    ++size_;
    client.frame_bytes += waiting.frame.size();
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
    --size_;
    return front;
}

void Backlog::hold(Client& client, std::string_view frame, Outputs& out) {
    client.held.push_back({core_.now.monotonic, std::string(frame)});
    client.frame_bytes += frame.size();
    ++size_;
    pause_if_too_much(client, out);
}

Held Backlog::pop_held(Client& client) {
    ZABD_ASSERT(size_ != 0 && !client.held.empty());
    auto held = client.held.pop_front();
    ZABD_ASSERT(client.frame_bytes >= held.frame.size());
    client.frame_bytes -= held.frame.size();
    --size_;
    return held;
}

void Backlog::drop(Client& client) {
    ZABD_ASSERT(size_ >= client.queued());
    size_ -= client.queued();
    client.waiting.clear();
    client.held.clear();
    client.lost = client.barriers = client.frame_bytes = 0;
}

void Backlog::pause_if_too_much(Client& client, Outputs& out) {
    const bool too_much = too_many_in_flight() || client.frame_bytes > core_.options.client_queue_bytes_max;
    if (!too_much || std::exchange(client.paused, true)) return;
    paused_.insert(client.id);
    out.items.emplace_back(PauseClient{client.id, true});
}

/// Writes of connections that have gone count too: otherwise a client that reconnects again and again has no bound.
bool Backlog::too_many_in_flight() const {
    return std::max(size_, member_.in_flight()) > core_.options.outstanding_max;
}

void Backlog::resume(Clients& clients, Outputs& out) {
    if (paused_.empty() || too_many_in_flight()) return;
    std::erase_if(paused_, [&](ConnectionId id) {
        auto& client = clients.at(id);
        if (client.frame_bytes > core_.options.client_queue_bytes_max) return false;
        client.paused = false;
        out.items.emplace_back(PauseClient{id, false});
        return true;
    });
}

}  // namespace zabd::core
