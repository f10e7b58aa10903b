// The logic of the checkpoint's thread: merges after-images, decides when a batch is due, and writes it. It has no
// thread of its own, so the simulator can run it with an in-memory store.
//
// Rules     A batch holds everything up to one zxid. Images that find no space on the disk are kept.
// Invariant durable zxid <= zxid of the batch being written <= zxid of the pending images.
// Threads   one at a time. Callers pass the time. During commit() the store may call add().
// Errors    Failures are returned. After an error the process must stop, because it is unknown what reached the disk. A
//           full disk is not an error: progress() reports it, nothing was changed, and due() names the next attempt.
//           A corrupt file is not an error either, because the server's memory may hold the only intact copy. From then
//           on nothing is written and images are dropped, so the log keeps everything after the last batch.
// Bounds    The batch being written and the next one share CheckpointTriggers::bytes_max. The next batch gets its share
//           gradually, as the write advances (levels()). So backpressure slows writers evenly, instead of stalling them
//           until the end of the batch.
//
// Scattered changes rewrite nearly every page, however many they are. So batches grow with the checkpoint, as far as
// memory can be borrowed.
#pragma once

#include "base/ids.hpp"
#include "base/pressure.hpp"
#include "base/result.hpp"
#include "base/state_images.hpp"
#include "base/time.hpp"
#include "storage/checkpoint/pending_images.hpp"
#include "storage/progress.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace zabd::storage {

/// The destination of batches: LMDB (lmdb_store.hpp), or the simulator's store.
class CheckpointStore {
public:
    virtual ~CheckpointStore() = default;

    /// On return the whole batch is durable. ErrorKind::kNoSpace: none of it is valid. The same batch may be committed
    /// again, and must be before any other.
    virtual Result<void> commit(const CheckpointBatch& batch) = 0;
    [[nodiscard]] virtual std::uint64_t size_bytes() const = 0;  // on disk
};

/// A batch is due when any of these is reached. Larger batches cost less per change, because a page is written once for
/// everything that changed on it.
struct CheckpointTriggers {
    std::uint64_t transactions = 0;       // 0: no bound
    std::uint64_t log_bytes = 512 << 20;  // of the log after the checkpoint: what a restart has to read
    std::uint64_t bytes = 128 << 20;      // of pending images, approximately
    Millis age{60'000};                   // of the oldest pending image
    Millis quiet{2'000};                  // since the newest one: an idle server soon has everything in the checkpoint
    std::uint64_t bytes_max = 320 << 20;  // of pending images and the store's dirty pages
    Millis retry{1000};                   // until the next attempt after the disk was full
    /// The part of bytes_max that is only used as far as the state leaves memory free.
    std::uint64_t bytes_borrowed = 0;

    [[nodiscard]] std::uint64_t bytes_reserved() const { return bytes_max - bytes_borrowed; }
};

/// Backpressure thresholds for CheckpointWriter::bytes().
struct CheckpointLevels {
    QueueLevels pressure;
    std::uint64_t behind = 0;  // above this, the caller must stop adding images
};

class CheckpointWriter {
public:
    /// `zxid` is that of the state in `store`.
    CheckpointWriter(const CheckpointTriggers& triggers, CheckpointStore& store, Zxid zxid);

    void add(StateImages images, Instant now);
    /// Replaces the images that wait for the next batch, in O(1), and returns them.
    PendingImages exchange(PendingImages images, Instant now);
    /// A batch that is due can wait without slowing writers down, and still leaves memory for the next one.
    [[nodiscard]] bool can_postpone() const;
    /// When write() must be called if nothing more is added; nullopt: nothing is pending.
    [[nodiscard]] std::optional<Instant> due() const;
    /// Writes everything pending as one batch. Images that found no space before are a batch of their own, and come
    /// first. Does nothing if nothing is pending.
    Result<void> write(Instant now);
    /// During commit(): this share of the batch is written, from 0 to 1.
    void note_written(double share);
    struct Sizes {
        std::uint64_t stored_bytes = 0;  // of the records in the store
        std::uint64_t spare_bytes = 0;   // of memory that may be borrowed
    };
    void resize(const Sizes& sizes);

    [[nodiscard]] const CheckpointProgress& progress() const { return progress_; }
    /// Describes the corruption that a batch has found; empty if there is none.
    [[nodiscard]] const std::string& corruption() const { return corruption_; }
    [[nodiscard]] std::uint64_t bytes() const;  // of pending images
    [[nodiscard]] CheckpointLevels levels() const;
    /// 0 if no image waits for the next batch. 1 or more if that batch is due by its size, or writers are slowed.
    [[nodiscard]] double urgency() const;

private:
    [[nodiscard]] bool triggered() const;
    [[nodiscard]] bool behind() const { return bytes() > levels().behind; }
    [[nodiscard]] std::uint64_t bytes_writing() const { return writing_ ? writing_->bytes() : 0; }

    CheckpointTriggers triggers_;
    std::uint64_t memory_bytes_ = triggers_.bytes_reserved();  // with what is borrowed
    std::uint64_t batch_bytes_ = triggers_.bytes;
    double share_written_ = 1;  // 1 also while no batch advances
    CheckpointStore& store_;
    std::optional<PendingImages> writing_;  // the store is writing it, or had no space for it
    PendingImages pending_;                 // added since
    CheckpointProgress progress_;
    Instant oldest_{};                 // when the first image in pending_ was added
    Instant newest_{};                 // when the last one was added
    std::optional<Instant> retry_at_;  // the disk was full
    std::string corruption_;
};

}  // namespace zabd::storage
