// Replication lag: how far a member is behind its ensemble, in time. docs/internals/zab.md lists what depends on it.
//
// - The current lag is the age of the oldest committed transaction that the member has not finished, or the time for
//   which it has had work and finished none, whichever is longer. A backlog that the whole quorum shares is not
//   committed, and so is no lag.
// - The recent lag is the peak, which decays at a tenth of the speed of time. This is the hysteresis: a slow disk looks
//   fast whenever it is idle.
//
// Effects   none. Time is an argument, in Replica::uptime().
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <deque>
#include <string>

namespace zabd::zab {

class Lag {
public:
    /// A member with more lag should not lead.
    static constexpr Millis kSlow{1000};
    /// A member with less recent lag keeps up.
    static constexpr Millis kNegligible{200};
    /// The initial recent lag of a learner that has just joined, because it may be in a crash loop. It is negligible
    /// after three seconds.
    static constexpr Millis kUnproven{500};

    struct Progress {
        Zxid committed;     // by the ensemble
        Zxid finished;      // by the member
        Millis stalled{0};  // how long pending work has made no progress
    };
    /// Call it at every tick.
    void measure(Instant now, const Progress& progress);
    /// Lag that is known in another way counts as recent.
    void note_peak(Instant now, Millis lag);

    [[nodiscard]] Millis current() const { return current_; }
    [[nodiscard]] Millis recent() const;
    /// This server's current lag and its cause: "our disk has not finished a write for 1200 ms", or the like.
    [[nodiscard, gnu::cold]] std::string text(Millis stalled, bool disk_full) const;

private:
    struct Commit {
        Instant at;
        Zxid zxid;
    };
    std::deque<Commit> unfinished_;  // samples, ascending
    Millis current_{0};
    Instant now_{};
    Instant decayed_at_{};  // when recent() will be 0
};

/// "our disk has not finished a write for 12 s". Empty unless that is slow.
[[nodiscard, gnu::cold]] std::string stall_text(Millis stalled);

}  // namespace zabd::zab
