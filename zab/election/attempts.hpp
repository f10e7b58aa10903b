// How often a server may try to lead or follow.
//
// Rule      after an attempt that has failed, the next one begins no sooner than a pause after its beginning. The pause
//           doubles with each failure in a row, and stays short enough for a healed network to be noticed soon.
// Failure   an attempt that never served; or that served in the same epoch as the one before, and not for long: something
//           breaks the link each time. Any other end of a role is followed by an election at once.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {

class ElectionBackoff {
public:
    static constexpr Millis kPauseFirst{50};
    static constexpr Millis kPauseMax{800};

    void begin(Instant now) {
        begun_at_ = now;
        new_epoch_ = served_ = false;
    }
    void serves(Epoch epoch) {
        served_ = true;
        new_epoch_ = std::exchange(epoch_served_, epoch) != epoch;
    }
    /// Returns when the next attempt may begin.
    [[nodiscard]] Instant end(Instant now) {
        if (served_ && (new_epoch_ || now - begun_at_ > kPauseMax)) {
            pause_ = Millis(0);
            return now;
        }
        return std::max(now, begun_at_ + std::exchange(pause_, std::clamp(pause_ * 2, kPauseFirst, kPauseMax)));
    }

private:
    Instant begun_at_{};
    bool served_ = false;
    bool new_epoch_ = false;
    Epoch epoch_served_ = 0;
    Millis pause_{0};
};

}  // namespace zabd::zab
