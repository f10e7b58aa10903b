// Histograms of the time that writes spend in each stage.
//
// Threads   add() is called by one thread; the rest may be called from any thread at any time.
// Bounds    The buckets are fixed, and limit the precision of quantiles. The maximum is exact.
// Time      The histograms cover the time since the server started.
#pragma once

#include "base/ids.hpp"
#include "server/feed/runtime_observer.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace zabd::admin {

/// The stages, in the order of the fields of StageTimes.
inline constexpr std::array<std::string_view, 6> kStages{"queue", "prepare", "fsync", "quorum", "apply", "reply"};

/// Upper bounds of the buckets, in us. One more bucket holds everything longer.
inline constexpr std::array<std::uint64_t, 22> kStageBounds{
    1,     2,      5,      10,     20,      50,      100,     200,       500,       1'000,     2'000,
    5'000, 10'000, 20'000, 50'000, 100'000, 200'000, 500'000, 1'000'000, 2'000'000, 5'000'000, 10'000'000};

/// A copy of a histogram.
struct StageCounts {
    std::array<std::uint64_t, kStageBounds.size() + 1> buckets{};  // not cumulative
    std::uint64_t count = 0;
    std::uint64_t sum_us = 0;
    std::uint64_t max_us = 0;

    /// The q-quantile in us, 0 <= q <= 1, assuming that the values of a bucket are evenly distributed. 0 if there are
    /// no values.
    [[nodiscard]] std::uint64_t quantile(double q) const;
    /// The difference from an earlier copy. Its maximum is only as exact as the buckets.
    [[nodiscard]] StageCounts since(const StageCounts& earlier) const;
    StageCounts& operator+=(const StageCounts& other);
};
using AllStages = std::array<StageCounts, kStages.size()>;

class StageHistograms {
public:
    void add(const server::StageTimes& times);
    /// `stage`: index into kStages.
    [[nodiscard]] StageCounts counts(std::size_t stage) const;
    [[nodiscard]] AllStages all() const;

private:
    using Counter64 = std::atomic<std::uint64_t>;
    struct Histogram {
        std::array<Counter64, kStageBounds.size() + 1> buckets{};
        Counter64 sum_us{0};
        Counter64 max_us{0};
        void add(std::chrono::microseconds time);
    };
    std::array<Histogram, kStages.size()> histograms_;
};

struct StageAverage {
    ServerId server{};
    std::string_view stage;
    std::int64_t avg_us = 0;
};

/// The stage and server that delay writes most; nullopt if `averages` is empty. A follower's write waits in `prepare`
/// for the leader, and every write waits in `quorum` for other servers' disks. So if one of these stages is the
/// longest, and some server's fsync explains half of it, the result is that fsync.
[[nodiscard]] inline std::optional<StageAverage> slowest_of(std::span<const StageAverage> averages) {
    if (averages.empty()) return std::nullopt;
    const auto longest = std::ranges::max(averages, {}, &StageAverage::avg_us);
    const auto fsync_us = [](const StageAverage& one) { return one.stage == "fsync" ? one.avg_us : -1; };
    const auto disk = std::ranges::max(averages, {}, fsync_us);
    const bool waits_for_others = longest.stage == "quorum" || longest.stage == "prepare";
    return waits_for_others && 2 * fsync_us(disk) >= longest.avg_us ? disk : longest;
}

}  // namespace zabd::admin
