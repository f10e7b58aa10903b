// The load history of this server: its costliest clients, its busiest paths, and the time that writes spent in each stage.
//
// Time      A period is 10 s for the last hour, and 15 minutes for the week before. A span includes each period that it
//           touches.
// Bounds    Each period keeps its kClientsMax costliest clients, and the sum of all. Its busiest paths take about 4 KiB,
//           and those of a client 256 bytes. A period without requests takes no memory. Nothing survives a restart.
// Effects   none. Used on the admin thread only.
#pragma once

#include "admin/metrics/stages.hpp"
#include "base/time.hpp"
#include "core/inspect/load_stats.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace zabd::admin {

struct SpanLoad {
    std::vector<core::ClientLoad> clients{};  // each session once
    core::Usage total{};
    AllStages stages{};
    core::PathLoads used{};
};

/// Joins the entries of equal paths.
[[nodiscard]] core::PathLoads joined(core::PathLoads loads);
/// Keeps the busiest ones until they take `bytes_max` of memory.
void keep_busiest(core::PathLoads& loads, std::size_t bytes_max);
/// Appends the entries, also those of paths that `sum` has.
void append(core::PathLoads& sum, const core::PathLoads& more);

class LoadSeries {
public:
    static constexpr std::size_t kClientsMax = 24;
    static constexpr std::int64_t kLongPeriodMs = 900'000;
    static constexpr std::int64_t kShortKeptMs = 3'600'000;
    static constexpr std::int64_t kLongKeptMs = 7 * 86'400'000LL;

    /// Call it about once a second. `stages` count from the start of the server.
    void record(WallTime now, const std::array<core::PeriodLoads, 2>& periods, const AllStages& stages);

    [[nodiscard]] SpanLoad between(WallTime from, WallTime until) const;
    /// Where the history begins. nullopt: it is empty.
    [[nodiscard]] std::optional<WallTime> known_from() const { return known_from_; }

private:
    using Periods = std::map<std::int64_t, SpanLoad>;  // by their beginning, in ms since 1970

    void record_stages(WallTime now, const AllStages& stages);
    void age(WallTime now);

    Periods short_;
    Periods long_;  // periods that have aged out of short_
    AllStages stages_before_{};
    std::optional<WallTime> known_from_;
};

}  // namespace zabd::admin
