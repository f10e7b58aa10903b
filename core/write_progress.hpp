// For how long writes have been in flight without any being applied, whatever holds them up: this server's disk, its
// checkpoint, or the rest of the quorum.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <utility>

namespace zabd::core {

class WriteProgress {
public:
    /// At every tick. `now` does not include pauses of the process.
    void measure(Instant now, Zxid applied, bool in_flight) {
        const bool moved = std::exchange(applied_, applied) != applied;
        if (!std::exchange(in_flight_, in_flight) || !in_flight || moved) since_ = now;
        stalled_ = now - since_;
    }

    [[nodiscard]] Millis stalled() const { return stalled_; }

private:
    Zxid applied_;
    bool in_flight_ = false;
    Instant since_{};
    Millis stalled_{0};
};

}  // namespace zabd::core
