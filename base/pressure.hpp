// Backpressure: how urgently the consumer of a bounded queue needs its producers to slow down.
#pragma once

#include <cstdint>

namespace zabd {

struct QueueLevels {
    std::uint64_t usual = 0;  // a consumer that keeps up stays below this
    std::uint64_t full = 0;
};

/// 0 up to the usual level, then rising evenly to 100.
[[nodiscard]] constexpr int pressure_percent(std::uint64_t level, QueueLevels levels) {
    if (level <= levels.usual) return 0;
    return level >= levels.full ? 100 : static_cast<int>(100 * (level - levels.usual) / (levels.full - levels.usual));
}

}  // namespace zabd
