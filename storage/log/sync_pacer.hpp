// Spaces the syncs of the log while they stall again and again.
//
// Purpose   Many small syncs use up a quota: a cloud disk's operations, or the processor time of a container or virtual
//           machine. Everything then stands still until the quota's next period. Fewer and larger batches stay within
//           the quota, so writes wait a little longer as a rule, and much less at worst.
// Rule      If a stall soon follows another, the interval becomes a quarter longer than syncs were apart between the
//           two, and 1 ms at most. It shrinks with time, and ends after ten seconds without such stalls.
// Exempt    are a lone writer, for whom nothing would join the batch, and large batches, which cost by their bytes.
// Effects   none. The caller passes the time.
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
    /// Returns how long to wait before the next one.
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
