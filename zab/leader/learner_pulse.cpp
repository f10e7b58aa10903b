#include "zab/leader/learner_pulse.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"
#include "zab/alive.hpp"

#include <algorithm>

namespace zabd::zab {

void LearnerPulse::introduce(const wire::LearnerInfo& info) {
    ZABD_ASSERT(pings_sent_ == 0);
    knows_alive_ = info.knows_alive;
    echoes_ = info.recorded.has_value();
}

void LearnerPulse::hear(Instant now) {
    ZABD_ASSERT(now >= heard_);
    heard_ = now;
    heard_lived_ = replica_.lived();
}

bool LearnerPulse::on_alive(Instant now, std::string_view data) {
    const auto said = wire::decoded<wire::Alive>(data);
    disk_full_ = said ? said->disk_full : data == kDiskFull;
    if (said) contact_.on(now, *said);
    return said.has_value();
}

void LearnerPulse::count_answer() { pings_answered_ = std::min(pings_answered_ + 1, pings_sent_); }

bool LearnerPulse::has_answered(std::uint64_t ping) const {
    ZABD_ASSERT(ping <= pings_sent_);
    return pings_answered_ >= ping;
}

Bytes LearnerPulse::alive(Instant now, Instant vouched_until) const {
    ZABD_ASSERT(knows_alive_);
    ZABD_ASSERT(vouched_until <= now);
    return echoes_ ? Bytes::copy_of(wire::encoded(contact_.next(now, vouched_until))) : Bytes{};
}

bool LearnerPulse::heard_within(Instant now, Millis within) const {
    const auto silence = replica_.options().silence;
    if (knows_alive_ && silence != Millis(0) && replica_.lived() - heard_lived_ > silence) return false;
    return silent_for(now) <= within;
}

/// A learner that does not echo our clock counts when we have heard it. One without ALIVE speaks only twice a tick.
std::optional<Instant> LearnerPulse::confirmed_at(Instant now) const {
    if (echoes_) return contact_.confirmed_at();
    return std::min(heard_ + (knows_alive_ ? Millis(0) : replica_.options().tick / 2), now);
}

}  // namespace zabd::zab
