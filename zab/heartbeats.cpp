#include "zab/heartbeats.hpp"

#include "base/assert.hpp"
#include "wire/election_packets.hpp"

#include <utility>

namespace zabd::zab {
namespace {

/// Link ids restart in each process, so the token also includes the time.
std::int64_t token_of(Instant opened, LinkId link) {
    const auto ms = static_cast<std::uint64_t>(opened.time_since_epoch().count());
    return static_cast<std::int64_t>((ms << 16) + std::to_underlying(link));
}

}  // namespace

Heartbeats::Heartbeats(Instant now, LinkId link) : link_(link), token_(token_of(now, link)) {}

void Heartbeats::send(wire::Alive alive, std::optional<ServerId> copy_to, std::vector<Output>& out) {
    alive.token = token_;
    alive.number = ++number_sent_;
    alive.last_report = report_sent_;
    if (alive.touches) report_sent_ = alive.number;
    auto data = Bytes::copy_of(wire::encoded_alive(alive));
    out.emplace_back(SendPacket{link_, {wire::PacketType::kAlive, Zxid{}, data}});
    const bool fits = wire::kHeartbeatMark.size() + data.size() <= wire::kNotificationBytesMax;
    if (copy_to && heard_peer() && fits) out.emplace_back(SendHeartbeat{*copy_to, std::move(data)});
}

void Heartbeats::receive(wire::Alive alive) {
    ZABD_ASSERT(!direct_);  // next() has taken the last one, whose report would be lost
    peer_token_ = alive.token;
    if (alive.number <= number_taken_) return;
    number_taken_ = alive.number;
    copies_.erase(copies_.begin(), copies_.upper_bound(number_taken_));
    direct_ = std::move(alive);
}

void Heartbeats::receive_copy(wire::Alive alive) {
    const auto number = alive.number;
    if (alive.token == peer_token_ && number > number_taken_ && copies_.size() < kEarlyMax)
        copies_.emplace(number, std::move(alive));
}

std::optional<wire::Alive> Heartbeats::next() {
    if (direct_) return std::exchange(direct_, std::nullopt);
    if (copies_.empty() || copies_.begin()->second.last_report > number_taken_) return std::nullopt;
    ZABD_ASSERT(copies_.begin()->first > number_taken_);  // none twice, and none after a later one
    number_taken_ = copies_.begin()->first;
    return std::move(copies_.extract(copies_.begin()).mapped());
}

}  // namespace zabd::zab
