// When a leader last heard one learner, and what the learner has answered.
//
// Silence   Every learner may be silent for a number of ticks. One that knows ALIVE speaks ten times a second, so it
//           counts as silent after Options::silence. That time is measured in Replica::lived(): our own pause is not
//           its silence.
// Pings     A link is first in, first out, so the n-th answer belongs to the n-th ping. Surplus answers do not count.
// Effects   It has none. Time is an argument.
#pragma once

#include "base/bytes.hpp"
#include "base/time.hpp"
#include "wire/quorum.hpp"
#include "zab/contact.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace zabd::zab {

class LearnerPulse {
public:
    /// The link has just opened. `replica` outlives this.
    LearnerPulse(const Replica& replica, Instant now) : replica_(replica) { hear(now); }

    /// Its FOLLOWERINFO says what it understands.
    void introduce(const wire::LearnerInfo& info);
    /// A packet has come, or a part of one.
    void hear(Instant now);
    /// It has sent nothing, but its synchronisation has got further.
    void note_progress(Instant now) { heard_ = now; }
    /// The data of its ALIVE. True: they have a clock, so confirmed_at() may have risen.
    bool on_alive(Instant now, std::string_view data);
    void count_ping() { ++pings_sent_; }
    void count_answer();

    /// The data of our next ALIVE. They confirm no later time than `vouched_until`.
    [[nodiscard]] Bytes alive(Instant now, Instant vouched_until) const;
    [[nodiscard]] Millis silent_for(Instant now) const { return now - heard_; }
    [[nodiscard]] bool heard_within(Instant now, Millis within) const;
    /// The latest time at which it still followed us. nullopt: that is not known yet.
    [[nodiscard]] std::optional<Instant> confirmed_at(Instant now) const;
    /// The number of the last ping.
    [[nodiscard]] std::uint64_t pings_sent() const { return pings_sent_; }
    [[nodiscard]] bool has_answered(std::uint64_t ping) const;
    /// By its last ALIVE.
    [[nodiscard]] bool disk_full() const { return disk_full_; }

private:
    const Replica& replica_;
    bool knows_alive_ = false;  // we send it ALIVE, and it answers
    bool echoes_ = false;       // it also understands the clocks in ALIVE
    bool disk_full_ = false;
    Contact contact_;
    Instant heard_{};        // its last packet, or other progress
    Instant heard_lived_{};  // its last packet, in Replica::lived()
    std::uint64_t pings_sent_ = 0;
    std::uint64_t pings_answered_ = 0;
};

}  // namespace zabd::zab
