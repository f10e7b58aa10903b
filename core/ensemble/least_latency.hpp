// The time that a write takes without queueing: the round trips between members, and an fsync.
//
// Rules     One write is timed at once, as in TCP. A faster write always lowers the estimate. A slower one raises it
//           only if it cannot have queued, because few bytes were committed meanwhile. Every member sees all of those.
// Why       Vegas and BBR take the least recent delay. A member that joins a saturated ensemble would then mistake the
//           standing queue for distance, and starve the others. Here it keeps 0 until there is a calm moment.
#pragma once

#include "base/time.hpp"
#include "core/options.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace zabd::core {

class LeastLatency {
public:
    explicit LeastLatency(const Options& options) : calm_bytes_(options.write_window_bytes / 2) {}

    /// With each batch of inputs.
    void set_time(Instant now) { now_ = now; }
    /// `in_flight` includes this write. Writes complete in order.
    void submitted(std::size_t in_flight) {
        if (sample_.position == 0) sample_ = {.position = in_flight, .since = now_};
    }
    /// For the transactions of all members.
    void committed(std::size_t bytes) { sample_.bytes += bytes; }
    void complete_oldest() {
        if (sample_.position == 0) return;
        if (--sample_.position != 0) return;
        const auto took = now_ - sample_.since;
        estimate_ = sample_.bytes <= calm_bytes_ ? took : std::min(estimate_, took);
    }
    /// The writes in flight are lost.
    void drop_sample() { sample_ = {}; }

    [[nodiscard]] Millis estimate() const { return estimate_; }

private:
    struct Sample {
        std::size_t position = 0;  // among the writes in flight; 0: none is timed
        Instant since{};
        std::uint64_t bytes = 0;  // committed since then
    };

    std::uint64_t calm_bytes_;
    Instant now_{};
    Sample sample_;
    Millis estimate_{0};
};

}  // namespace zabd::core
