// The leader's view of one learner's liveness: when it was last heard, and which pings and heartbeats it has answered.
//
// Time      Any learner times out after a number of ticks. A zabd learner sends ten heartbeats a second, so it
//           counts as silent after Options::silence. That time is measured in Replica::uptime(), so that our own pauses
//           do not count against the learner.
// Order     A link is first in, first out, so the n-th answer belongs to the n-th ping. Surplus answers do not count.
// Effects   none. Time is an argument.
#pragma once

#include "base/bytes.hpp"
#include "base/time.hpp"
#include "wire/quorum.hpp"
#include "zab/heartbeats.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace zabd::zab {

/// The leader's contact with its quorum, as sent to each learner.
struct QuorumContact {
    Instant confirmed_at{};    // when a quorum last followed us. No echo confirms a later time
    bool partitioned = false;  // we do not hear a quorum now
};

class LearnerLiveness {
public:
    /// The link has just opened. `replica` outlives this.
    LearnerLiveness(const Replica& replica, LinkId link, Instant now)
        : replica_(replica), link_(link), heartbeats_(now, link) {
        note_activity(now);
    }

    /// Records the learner's kind.
    void introduce(const wire::LearnerInfo& info);
    /// A packet has come, or a part of one.
    void note_activity(Instant now);
    /// The learner has sent nothing, but its synchronisation has got further.
    void note_progress(Instant now) { heard_ = now; }
    /// The data of the learner's ALIVE, from the quorum link or from the election link. Call next_alive() afterwards.
    void on_alive(std::string_view data);
    void on_heartbeat(std::string_view data);
    /// Consumes the next ALIVE, which may advance confirmed_at().
    [[nodiscard]] std::optional<wire::Alive> next_alive(Instant now);
    void count_ping() { ++pings_sent_; }
    void count_answer();

    /// They go with the next ALIVE.
    void revoke(const std::vector<wire::Revocation>& more) {
        revocations_.insert(revocations_.end(), more.begin(), more.end());
    }
    /// See Heartbeats::send().
    void send_alive(Instant now, const QuorumContact& quorum, std::optional<ServerId> copy_to, Outputs& out);
    [[nodiscard]] Millis silent_for(Instant now) const { return now - heard_; }
    [[nodiscard]] bool heard_within(Instant now, Millis within) const;
    /// The latest time at which the learner still followed us. nullopt: that is not known yet.
    [[nodiscard]] std::optional<Instant> confirmed_at(Instant now) const;
    /// The number of the last ping.
    [[nodiscard]] std::uint64_t pings_sent() const { return pings_sent_; }
    [[nodiscard]] bool has_answered(std::uint64_t ping) const { return pings_answered_ >= ping; }
    /// According to the learner's last ALIVE.
    [[nodiscard]] bool disk_full() const { return disk_full_; }

private:
    const Replica& replica_;
    LinkId link_;
    Heartbeats heartbeats_;
    bool zabd_ = false;  // we send it ALIVE, and it answers
    bool disk_full_ = false;
    ClockEcho echo_;
    std::vector<wire::Revocation> revocations_;
    Instant heard_{};         // its last packet, or other progress
    Instant heard_uptime_{};  // its last packet, in Replica::uptime()
    std::uint64_t pings_sent_ = 0;
    std::uint64_t pings_answered_ = 0;
};

}  // namespace zabd::zab
