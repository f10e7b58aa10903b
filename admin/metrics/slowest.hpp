// Names the stage and the server that hold writes up most.
//
// Causes    A follower's write waits in `prepare` for the leader, and every write waits in `quorum` for the disks of
//           others. So if one of these is the longest, and some server's fsync explains half of it, that fsync is named.
// Effects   none.
#pragma once

#include "base/ids.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace zabd::admin {

struct StageAverage {
    ServerId server{};
    std::string_view stage;
    std::int64_t avg_us = 0;
};

/// nullopt: there is no figure.
[[nodiscard]] inline std::optional<StageAverage> slowest_of(std::span<const StageAverage> averages) {
    if (averages.empty()) return std::nullopt;
    const auto longest = std::ranges::max(averages, {}, &StageAverage::avg_us);
    const auto fsync_us = [](const StageAverage& one) { return one.stage == "fsync" ? one.avg_us : -1; };
    const auto disk = std::ranges::max(averages, {}, fsync_us);
    const bool waits_for_others = longest.stage == "quorum" || longest.stage == "prepare";
    return waits_for_others && 2 * fsync_us(disk) >= longest.avg_us ? disk : longest;
}

}  // namespace zabd::admin
