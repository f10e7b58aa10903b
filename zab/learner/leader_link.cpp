#include "zab/learner/leader_link.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"
#include "zab/events.hpp"
#include "zab/heartbeats.hpp"
#include "zab/membership.hpp"

#include <algorithm>

namespace zabd::zab {

using wire::PacketType;

void LeaderLink::open(Instant now, LinkId link) {
    ZABD_ASSERT(id_ == LinkId::kNone);
    ZABD_ASSERT(leader_ != replica_.options().self);
    id_ = link;
    heartbeats_.emplace(now, link);
    note_activity(now);
}

void LeaderLink::send(PacketType type, Zxid zxid, Bytes data, Outputs& out) const {
    out.emplace_back(SendPacket{id_, {type, zxid, std::move(data)}});
}

void LeaderLink::note_activity(Instant now) {
    ZABD_ASSERT(now >= heard_);
    heard_ = now;
    heard_uptime_ = replica_.uptime();
}

void LeaderLink::on_alive(Instant now, std::string_view data, Outputs& out) {
    ZABD_ASSERT(heartbeats_.has_value());  // the link is open
    if (auto alive = wire::decode_alive(data)) heartbeats_->receive(std::move(*alive));
    process_heartbeats(now, out);
}

void LeaderLink::on_heartbeat(Instant now, std::string_view data, Outputs& out) {
    auto alive = wire::decode_alive(data);
    if (!alive || !heartbeats_) return;
    heartbeats_->receive_copy(std::move(*alive));
    process_heartbeats(now, out);
}

void LeaderLink::process_heartbeats(Instant now, Outputs& out) {
    while (auto alive = heartbeats_->next()) {
        last_alive_ = std::move(*alive);
        echo_.on(now, last_alive_);
        if (const auto& revocations = last_alive_.revocations; revocations && !revocations->empty())
            out.emplace_back(Revoked{*revocations});
    }
    send_alive(now, out);
}

void LeaderLink::send_alive(Instant now, Outputs& out) {
    if (!sends_heartbeats() || now - alive_sent_ < kHeartbeatInterval) return;
    alive_sent_ = now;
    heartbeats_->send(next_alive(now), leader_, out);
}

void LeaderLink::send_touches(Instant now, std::string_view touches, Outputs& out) {
    ZABD_ASSERT(sends_heartbeats());
    auto alive = next_alive(now);
    alive.touches.emplace(touches);
    heartbeats_->send(std::move(alive), leader_, out);
}

wire::Alive LeaderLink::next_alive(Instant now) const {
    auto alive = echo_.next(now, now);
    alive.disk_full = replica_.disk().full();
    alive.lag_ms = static_cast<std::int32_t>(own_lag_.recent().count());
    return alive;
}

void LeaderLink::report_progress(Instant now, Outputs& out) {
    if (heard_ <= progress_sent_ || now - progress_sent_ < replica_.options().ping_interval()) return;
    progress_sent_ = now;
    send(PacketType::kPing, Zxid{}, Bytes::copy_of(""), out);
}

void LeaderLink::fail_by_leader(const std::string& what) { fail(server_name(leader_) + " " + what); }

void LeaderLink::reject(const char* packet) {
    fail_by_leader(std::string("sent an unexpected or malformed ") + packet);
}

/// A ZooKeeper leader counts from when we last heard it, and sends a packet only twice a tick.
Instant LeaderLink::confirmed_at(Instant now) const {
    if (sends_heartbeats()) return echo_.confirmed_at().value_or(Instant::min());
    return std::min(heard_ + replica_.options().tick / 2, now);
}

}  // namespace zabd::zab
