#include "zab/round_trips.hpp"

#include "base/assert.hpp"
#include "zab/heartbeats.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace zabd::zab {
namespace {

constexpr std::size_t kSamplesMin = 4;
constexpr std::size_t kSamplesMax = 20;
/// Reports that arrive closer together give one sample. Otherwise the burst after a stall would replace all others.
constexpr Millis kSampleSpacing{400};
constexpr Millis kRoundTripMax{10'000};
constexpr Millis kDistant{10};

}  // namespace

void RoundTrips::Peer::add_sample(Instant now, Millis sample) {
    if (std::chrono::abs(sample) > kRoundTripMax) return;
    sample = std::max(sample, Millis(0));  // both clocks are rounded
    if (!samples.empty() && now - sampled_at < kSampleSpacing) {
        samples.back() = std::min(samples.back(), sample);
        return;
    }
    if (samples.size() == kSamplesMax) samples.erase(samples.begin());
    samples.push_back(sample);
    sampled_at = now;
}

void RoundTrips::on_report(Instant now, ServerId from, const wire::ReportTiming& timing) {
    auto& peer = peers_[from];
    peer.clock_offset = ClockEcho::bounded(timing.clock_ms) - now;
    if (timing.echoes) peer.add_sample(now, now - ClockEcho::bounded(timing.echo_ms));
    peer.reported.clear();
    for (const auto& [to, ms] : timing.round_trips)
        if (const auto server = server_id(to)) peer.reported.emplace(*server, std::max(ms, 0));
}

void RoundTrips::on_link_changed(ServerId server) {
    if (const auto peer = peers_.find(server); peer != peers_.end()) peer->second.clock_offset.reset();
}

wire::ReportTiming RoundTrips::timing_for(Instant now, ServerId receiver) const {
    wire::ReportTiming timing{.clock_ms = now.time_since_epoch().count()};
    if (const auto peer = peers_.find(receiver); peer != peers_.end() && peer->second.clock_offset) {
        timing.echoes = true;
        timing.echo_ms = timing.clock_ms + peer->second.clock_offset->count();
    }
    for (const auto& [server, time] : measured())
        timing.round_trips.push_back({static_cast<std::int32_t>(server), static_cast<std::int32_t>(time.count())});
    return timing;
}

RoundTrips::ByPeer RoundTrips::measured() const {
    ByPeer times;
    for (const auto& [server, peer] : peers_)
        if (peer.samples.size() >= kSamplesMin) times[server] = std::ranges::min(peer.samples);
    return times;
}

bool RoundTrips::is_distant(ServerId server) const {
    const auto peer = peers_.find(server);
    if (peer == peers_.end()) return false;
    const auto& samples = peer->second.samples;
    return samples.size() >= 2 && std::min(samples.back(), samples[samples.size() - 2]) >= kDistant;
}

std::optional<Millis> RoundTrips::to_quorum(ServerId voter, const Membership& membership) const {
    if (voter != self_ && !peers_.contains(voter)) return std::nullopt;
    std::set<std::pair<Millis, ServerId>> nearest_first{{Millis(0), voter}};
    for (const auto& [server, time] : voter == self_ ? measured() : peers_.at(voter).reported)
        nearest_first.emplace(time, server);
    std::set<ServerId> reached;
    for (const auto& [time, server] : nearest_first) {
        reached.insert(server);
        if (membership.has_quorum(reached)) return time;
    }
    return std::nullopt;
}

std::optional<ServerId> RoundTrips::nearer_than(ServerId voter, const Membership& membership) const {
    const auto own = to_quorum(voter, membership);
    if (!own) return std::nullopt;
    auto bound = std::min(*own - kDistant, *own * 3 / 4);
    std::optional<ServerId> nearest;
    for (const auto other : membership.voters()) {
        const auto time = to_quorum(other, membership);
        if (!time || *time > bound || !membership.may_lead(other)) continue;
        bound = *time;
        nearest = other;
    }
    ZABD_ASSERT(nearest != voter);
    return nearest;
}

std::uint8_t RoundTrips::remoteness(ServerId voter, const Membership& membership) const {
    if (!nearer_than(voter, membership)) return 0;
    return static_cast<std::uint8_t>(std::min<Millis::rep>(*to_quorum(voter, membership) / kDistant, 255));
}

}  // namespace zabd::zab
