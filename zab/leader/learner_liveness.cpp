#include "zab/leader/learner_liveness.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"
#include "zab/heartbeats.hpp"

#include <algorithm>

namespace zabd::zab {

void LearnerLiveness::introduce(const wire::LearnerInfo& info) {
    ZABD_ASSERT(pings_sent_ == 0);
    knows_alive_ = info.knows_alive;
    echoes_ = info.recorded.has_value();
}

void LearnerLiveness::note_activity(Instant now) {
    ZABD_ASSERT(now >= heard_);
    heard_ = now;
    heard_uptime_ = replica_.uptime();
}

void LearnerLiveness::on_alive(std::string_view data) {
    if (auto alive = wire::decode_alive(data)) return heartbeats_.receive(std::move(*alive));
    disk_full_ = data == kDiskFull;
}

void LearnerLiveness::on_heartbeat(std::string_view data) {
    if (auto alive = wire::decode_alive(data)) heartbeats_.receive_copy(std::move(*alive));
}

std::optional<wire::Alive> LearnerLiveness::next_alive(Instant now) {
    auto alive = heartbeats_.next();
    if (!alive) return std::nullopt;
    disk_full_ = alive->disk_full;
    echo_.on(now, *alive);
    return alive;
}

void LearnerLiveness::count_answer() { pings_answered_ = std::min(pings_answered_ + 1, pings_sent_); }

void LearnerLiveness::send_alive(Instant now, const QuorumContact& quorum, std::optional<ServerId> copy_to,
                                 Outputs& out) {
    ZABD_ASSERT(knows_alive_);
    ZABD_ASSERT(quorum.confirmed_at <= now);
    if (!echoes_) {
        out.emplace_back(SendPacket{link_, {wire::PacketType::kAlive, Zxid{}, {}}});
        return;
    }
    auto alive = echo_.next(now, quorum.confirmed_at);
    alive.committed = replica_.committed();
    alive.partitioned = quorum.partitioned;
    alive.revocations = std::exchange(revocations_, {});
    heartbeats_.send(std::move(alive), copy_to, out);
}

bool LearnerLiveness::heard_within(Instant now, Millis within) const {
    const auto silence = replica_.options().silence;
    if (knows_alive_ && silence != Millis(0) && replica_.uptime() - heard_uptime_ > silence) return false;
    return silent_for(now) <= within;
}

/// A learner that does not echo our clock counts when we have heard it. One without ALIVE only answers our PINGs.
std::optional<Instant> LearnerLiveness::confirmed_at(Instant now) const {
    if (echoes_) return echo_.confirmed_at();
    return std::min(heard_ + (knows_alive_ ? Millis(0) : replica_.options().ping_interval()), now);
}

}  // namespace zabd::zab
