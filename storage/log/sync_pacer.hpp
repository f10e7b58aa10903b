// Limits the rate of the log's fsyncs while they stall repeatedly.
//
// Why       Many small fsyncs exhaust a quota: a cloud disk's IOPS, or the CPU time of a container or virtual machine.
//           The server then stalls until the quota's next period. Fewer, larger batches stay within the quota, so
//           typical write latency rises a little and tail latency falls a lot.
// Rules     If a stall soon follows another, the interval becomes a quarter longer than syncs were apart between the
//           two, and 1 ms at most. It shrinks with time, and ends after ten seconds without such stalls.
// Effects   none. The caller passes the time.
//
// A single writer is not delayed, because nothing would join its batch. Nor are large batches, whose cost depends on
// their size.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace zabd::storage {

class SyncPacer {
public:
    using Duration = std::chrono::nanoseconds;

    struct Sync {
        Duration ended;  // on a monotonic clock
        Duration took;
        std::size_t records = 0;
        bool large = false;
    };
    /// Returns how long to wait before the next fsync.
    [[nodiscard]] Duration pause_after(const Sync& sync);

private:
    void on_stall(const Sync& stalled);

    Duration interval_{};  // from the start of one sync to that of the next, as it was set at paced_at_
    Duration paced_at_{};
    Duration stalled_at_{};
    Duration took_usual_{};  // a moving average
    std::int64_t syncs_since_stall_ = 0;
    std::int64_t singles_ = 0;  // batches in a row that had one record
};

}  // namespace zabd::storage
