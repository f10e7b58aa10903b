// Compaction: reclaims disk space by replacing a checkpoint that is much larger than its records with a dense copy.
//
// Rules     Batches go to the store through commit(). Between them the caller calls step(), which does a few
//           milliseconds of work: it copies a slice (lmdb_copy.hpp), exchanges the directories, or frees a slice of the
//           former file (spare_directory.hpp). rewrite_policy.hpp says when a rewrite begins.
// Use       A Rewriter may be destroyed between any two steps, at no cost. The next Rewriter removes what is left.
// Threads   one at a time.
// Errors    A failed rewrite changes nothing in the checkpoint. Its copy is removed, stats() has the reason, and it
//           is retried later, unless it met corruption. step() returns only a failed fsync of the directory, after
//           which the process must stop.
//
// A rewrite begins only if the copy leaves space for the log and for the checkpoint's next extension. It is abandoned
// when that space is gone, or a batch finds none.
//
// A new stable checkpoint (stable_checkpoint.hpp) is such a copy too, with another destination.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "storage/checkpoint/lmdb_copy.hpp"
#include "storage/checkpoint/lmdb_store.hpp"
#include "storage/checkpoint/rewrite_policy.hpp"
#include "storage/checkpoint/stable_checkpoint.hpp"
#include "storage/checkpoint/writer.hpp"

#include <cstdint>
#include <optional>

namespace zabd::storage {

class Rewriter final : public CheckpointStore {
public:
    /// When step() should be called again. It must also be called after each batch.
    enum class Next {
        kAfterPause,
        kInASecond,
        kAfterBatch,
    };

    /// `store` must outlive the object.
    Rewriter(const RewriteOptions& options, LmdbStore& store, const StableOptions& stable = {});

    Result<void> commit(const CheckpointBatch& batch) override;
    [[nodiscard]] std::uint64_t size_bytes() const override { return store_.size_bytes(); }

    Result<Next> step(Instant now);
    [[nodiscard]] const RewriteStats& stats() const { return stats_; }
    void note_log(const LogGrowth& log) { stable_.note_log(log); }
    [[nodiscard]] StableStats stable_stats() const { return stable_.stats(); }

private:
    Next begin_if_due(Instant now);
    Next begin_compaction_if_due(Instant now);
    Result<void> begin_stable();
    Result<void> begin(Instant now);
    Result<void> copy_slice(Instant now);
    Result<void> finish(Instant now);
    Next remove_slice();
    /// ErrorKind::kNoSpace if a copy of `bytes` more would leave too little.
    [[nodiscard]] Result<void> check_free_space(std::uint64_t bytes) const;
    void abandon(const Error& reason, Instant now);

    RewriteOptions options_;
    LmdbStore& store_;
    RewritePolicy policy_;
    StableCheckpoint stable_;
    std::optional<LmdbCopy> copy_;
    bool for_stable_ = false;  // the last copy is not for a compaction
    Instant began_{};          // of the copy
    Instant last_step_{};
    bool must_remove_spare_;
    bool corrupt_ = false;           // no rewrite begins any more
    std::uint64_t batch_bytes_ = 0;  // of the largest batch since the last step
    RewriteStats stats_;
};

}  // namespace zabd::storage
