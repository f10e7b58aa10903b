#include "zab/leader/learner_liveness.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"
#include "zab/heartbeats.hpp"

#include <algorithm>

namespace zabd::zab {

void LearnerLiveness::introduce(const wire::LearnerInfo& info) {
    ZABD_ASSERT(pings_sent_ == 0);
    zabd_ = info.zabd;
}

void LearnerLiveness::note_activity(Instant now) {
    ZABD_ASSERT(now >= heard_);
    heard_ = now;
    heard_uptime_ = replica_.uptime();
}

void LearnerLiveness::on_alive(std::string_view data) {
    if (auto alive = wire::decode_alive(data)) heartbeats_.receive(std::move(*alive));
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
    ZABD_ASSERT(zabd_);
    ZABD_ASSERT(quorum.confirmed_at <= now);
    auto alive = echo_.next(now, quorum.confirmed_at);
    alive.committed = replica_.committed();
    alive.partitioned = quorum.partitioned;
    alive.revocations = std::exchange(revocations_, {});
    heartbeats_.send(std::move(alive), copy_to, out);
}

bool LearnerLiveness::heard_within(Instant now, Millis within) const {
    const auto silence = replica_.options().silence;
    if (zabd_ && silence != Millis(0) && replica_.uptime() - heard_uptime_ > silence) return false;
    return silent_for(now) <= within;
}

/// ZooKeeper only answers our PINGs.
std::optional<Instant> LearnerLiveness::confirmed_at(Instant now) const {
    if (zabd_) return echo_.confirmed_at();
    return std::min(heard_ + replica_.options().ping_interval(), now);
}

}  // namespace zabd::zab
