// The checkpoint in LMDB, without its thread: load it, and write one batch at a time.
//
// Rules     After a crash either all of a batch is there or nothing.
// Threads   one at a time; an open source may be used on any other.
// Errors    those of LmdbEnvironment. After ErrorKind::kNoSpace from commit() the batch must be committed again. After
//           ErrorKind::kCorrupt no batch may follow, and after any other error of commit() the process must stop.
//
// - A batch is many LMDB transactions, which bounds LMDB's memory. Only the last one is published. Until then a read
//   transaction keeps LMDB from reusing the pages of the published state.
// - A snapshot source reads the state of one batch from a map of its own while later batches are written. The pages of
//   that state are not reused until the source is destroyed or idle for too long.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "storage/checkpoint/format.hpp"
#include "storage/checkpoint/lmdb_environment.hpp"
#include "storage/checkpoint/rewrite_policy.hpp"
#include "storage/checkpoint/writer.hpp"

#include <cstdint>
#include <deque>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace zabd::storage {

class LmdbView;

struct LmdbStoreOptions {
    std::filesystem::path directory;
    std::uint64_t identity = 0;             // of the data directory
    std::uint64_t bytes_initial = 1 << 20;  // size of a new file
};

class LmdbStore final : public CheckpointStore {
public:
    static Result<std::unique_ptr<LmdbStore>> open(const LmdbStoreOptions& options, const CheckpointVisitor& visitor,
                                                   CheckpointSummary& summary);
    ~LmdbStore() override;

    /// Called after each slice of a batch with the share of its images that is written, so that the writing can pause
    /// for others.
    void set_pause(std::function<void(double)> pause) { pause_ = std::move(pause); }
    /// Registers the files with `watch`, unless it is nullptr.
    void set_watch(FileWatch* watch);
    /// ErrorKind::kCorrupt after an alarm of the watch. LMDB must not touch the file then.
    Result<void> check_files();

    Result<void> commit(const CheckpointBatch& batch) override;
    [[nodiscard]] std::uint64_t size_bytes() const override;
    /// The number of bytes of the next extension of the file, unless a batch needs more.
    [[nodiscard]] std::uint64_t growth_bytes() const;
    /// Opens a snapshot of the newest batch. Call it between two batches. nullptr: there is no batch yet.
    Result<std::unique_ptr<SnapshotSource>> open_snapshot(Instant now);
    /// Ends sources that have been idle for SnapshotSource::kIdleMax, so that their pages can be reused.
    void end_idle_snapshots(Instant now);

    /// LmdbEnvironment::oldest_reader_lag(), in batches.
    Result<std::optional<std::uint64_t>> oldest_reader_lag();

    // For a rewrite (rewriter.hpp), between two batches.
    [[nodiscard]] const std::filesystem::path& directory() const { return options_.directory; }
    [[nodiscard]] CheckpointSizes sizes() const {
        return {.file_bytes = size_bytes(), .dense_bytes = meta_.dense_bytes};
    }
    /// The free pages that the last batch asked for.
    [[nodiscard]] std::uint64_t last_batch_bytes() const { return last_batch_bytes_; }
    /// The file holds a state, and its newest one is published. Only then may it be copied.
    [[nodiscard]] bool settled() const { return present_ && !unpublished_ && !partial_ && !must_discard_; }
    [[nodiscard]] LmdbEnvironment& environment() { return *environment_; }
    [[nodiscard]] const CheckpointMeta& meta() const { return meta_; }
    /// Switches to `copy`, which has published the same state in the spare directory (spare_directory.hpp). Open
    /// sources keep reading the former file. After an error nothing has changed.
    Result<void> exchange_with(std::unique_ptr<LmdbEnvironment> copy);
    /// Makes the last exchange durable, if it may not be yet. Errors are those of commit(), which calls it first.
    Result<void> sync_exchange();

private:
    /// A batch of which slices are still to be written.
    struct Partial {
        LmdbTransaction pin;  // of the published state
        Zxid zxid;
        std::size_t images_written = 0;
        std::uint64_t slices = 0;
    };

    LmdbStore(LmdbStoreOptions options, std::unique_ptr<LmdbEnvironment> environment);

    Result<void> write_and_publish(const CheckpointBatch& batch);
    void track_files();
    Result<void> discard_unpublished();
    Result<void> write(const CheckpointBatch& batch);
    Result<void> begin_batch(const CheckpointBatch& batch);
    Result<bool> try_commit(const CheckpointBatch& batch);
    Result<std::uint64_t> reserve_space(const CheckpointBatch& batch);
    [[nodiscard]] bool viewed();
    Result<void> grow(std::uint64_t bytes_more);

    LmdbStoreOptions options_;
    std::function<void(double)> pause_;
    FileWatch* watch_ = nullptr;
    std::shared_ptr<LmdbEnvironment> environment_;  // shared with the views
    std::vector<std::weak_ptr<LmdbView>> views_;
    std::optional<Partial> partial_;
    std::deque<std::uint64_t> slices_of_batches_;  // of the last ones, newest first
    CheckpointMeta meta_;                          // of the newest state in the file
    std::optional<CheckpointMeta> published_;      // of the published state, which a start would find
    bool present_ = false;                         // the file holds a state
    bool unpublished_ = false;                     // the newest state is committed, but not published yet
    /// The newest state must be discarded before the next batch. An fsync of the file found no space, as happens where
    /// overwriting takes new blocks, so it is unknown what the disk holds of the batch. The batch is written again on
    /// top of the published state.
    bool must_discard_ = false;
    /// The exchange is not durable yet, so a power loss could bring the old file back. That file must stay intact, and
    /// no batch may be reported as durable. A process that was killed may also have left such an exchange.
    bool exchange_unsynced_ = false;
    std::uint64_t last_batch_bytes_ = 0;
};

}  // namespace zabd::storage
