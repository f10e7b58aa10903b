// A restored or recovered history takes its epoch from the clock. So its zxids are above those of the history that it
// replaces, and its epoch tells how old it is at least.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <cstdint>

namespace zabd::zab {

/// Higher epochs come from a clock: no ensemble has had so many elections.
inline constexpr Epoch kFloorsFrom = 100'000'000;
/// The year 2080. A wrong clock must not use up the epochs.
inline constexpr Epoch kFloorsUntil = 1'893'456'000;

/// The seconds since 2020, or 0 if they are not below kFloorsUntil.
[[nodiscard]] constexpr Epoch epoch_floor(WallTime time) {
    constexpr std::int64_t k2020 = 1'577'836'800;
    const auto seconds = static_cast<std::int64_t>(time) / 1000 - k2020;
    return seconds > 0 && seconds < kFloorsUntil ? static_cast<Epoch>(seconds) : 0;
}

}  // namespace zabd::zab
