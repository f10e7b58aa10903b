// The metrics history: a point for each second of the last hour, and one for each minute of the last 31 days.
//
// Seconds and minutes each form a ring buffer indexed by time, so a point replaces the point of the previous cycle.
// Nothing is sorted or moved: a clock jump loses only the points whose slots are overwritten.
//
// Bounds    The memory grows to 5 MB within 31 days.
// Effects   none. The caller passes the time.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <unordered_map>
#include <vector>

namespace zabd::admin {

/// The metrics of a second or a longer interval, in the layout that time_series_file.hpp stores.
struct MetricsPoint {
    static constexpr float kNone = std::numeric_limits<float>::quiet_NaN();

    std::int64_t begin = 0;      // of the interval, in s since 1970
    std::uint32_t checksum = 0;  // only in the file
    std::uint32_t seconds = 0;   // sampled seconds in the interval; 0: empty
    // Averages over these seconds.
    float ops = 0;        // requests per second
    float zxid_rate = 0;  // transactions per second
    float sync_rate = 0;  // fsyncs of the log per second
    // kNone: there was no request, or no fsync.
    float latency_avg_ms = kNone;
    float latency_max_ms = kNone;
    float sync_avg_us = kNone;
    float sync_max_us = kNone;
    // The highest values.
    std::uint32_t outstanding = 0;
    std::uint32_t connections = 0;
    std::uint32_t nodes = 0;
    std::uint32_t sessions = 0;
    std::uint32_t watches = 0;

    /// Aggregates `other` into this point. Keeps `begin`.
    void merge(const MetricsPoint& other);
};
static_assert(sizeof(MetricsPoint) == 64);

/// Length of a row, in seconds.
enum class Interval : std::int64_t { kSecond = 1, kMinute = 60, kHour = 3600 };

class TimeSeries {
public:
    static constexpr std::size_t kSeconds = 3600;
    static constexpr std::size_t kMinutes = std::size_t{31} * 24 * 60;
    static constexpr std::size_t kSlots = kSeconds + kMinutes;  // seconds first

    struct Entry {
        std::size_t slot = 0;  // below kSlots
        MetricsPoint point;
    };
    /// Stores a second's point and aggregates it into its minute. Returns both updated entries.
    std::array<Entry, 2> add(const MetricsPoint& second);
    /// Loads an entry that add() returned in an earlier run. False: the point does not belong in its slot.
    bool restore(const Entry& stored);

    /// One row for each of the last `count` intervals, oldest first. The last one contains `until`, in s since 1970. A
    /// row is nullopt if it has no samples; leading empty rows are omitted.
    [[nodiscard]] std::vector<std::optional<MetricsPoint>> rows(Interval interval, std::size_t count,
                                                                std::int64_t until) const;

private:
    /// The point of the second or minute that begins then.
    [[nodiscard]] std::optional<MetricsPoint> find(Interval interval, std::int64_t begin) const;
    [[nodiscard]] std::optional<MetricsPoint> find_hour(std::int64_t begin) const;

    std::unordered_map<std::size_t, MetricsPoint> points_;  // by slot
};

}  // namespace zabd::admin
