// Decides when the checkpoint's file is worth a rewrite.
//
// Effects   none. Callers pass the time.
//
// - The file is oversized if it is 1.75 times as long as its records and the working space of recent batches, plus some
//   slack. Growth alone never gets there, because the file grows by half.
// - A rewrite is due when the file has been continuously oversized for a while: initially for seconds.
// - If the file soon grows back, the rewrite was wasted. The delay then becomes minutes, and quadruples with each
//   further wasted rewrite. So it soon exceeds the period of a workload that needs the space periodically. The backoff
//   ends once the records have halved or the file has doubled, which indicates a new workload.
#pragma once

#include "base/time.hpp"
#include "storage/checkpoint/checkpoint.hpp"

#include <cstdint>
#include <deque>
#include <optional>

namespace zabd::storage {

struct CheckpointSizes {
    std::uint64_t file_bytes = 0;
    std::uint64_t dense_bytes = 0;  // of the records in full pages
};

class RewritePolicy {
public:
    explicit RewritePolicy(const RewriteOptions& options) : options_(options) {}

    /// A batch has needed `bytes` of free pages.
    void note_batch(std::uint64_t bytes, Instant now);
    /// `before`: the sizes just before the new file replaced the old one.
    void note_rewrite(const CheckpointSizes& before, Instant now);
    /// The next attempt waits: 10 s at first, an hour at most.
    void note_failure(Instant now);

    /// Call it after each batch, and every few seconds while may_become_due().
    [[nodiscard]] bool due(const CheckpointSizes& sizes, Instant now);
    /// False: only another batch can make a rewrite due.
    [[nodiscard]] bool may_become_due(const CheckpointSizes& sizes) const;

private:
    struct RecentBatch {
        std::uint64_t bytes = 0;
        Instant at;
    };
    struct LastRewrite {
        CheckpointSizes before;
        Instant at;
        bool wasted = false;
    };

    [[nodiscard]] std::uint64_t file_bytes_max(std::uint64_t bytes_needed) const;
    [[nodiscard]] std::uint64_t working_bytes(const CheckpointSizes& sizes) const;
    [[nodiscard]] bool repeats_last_rewrite(const CheckpointSizes& sizes) const;
    [[nodiscard]] Millis delay(const CheckpointSizes& sizes) const;

    RewriteOptions options_;
    std::deque<RecentBatch> batches_;  // oldest first; each is larger than all later ones
    std::optional<Instant> oversized_since_;
    std::optional<LastRewrite> last_;
    Millis backoff_{};  // applies if the last rewrite was wasted
    Millis retry_delay_{};
    std::optional<Instant> retry_at_;
};

}  // namespace zabd::storage
