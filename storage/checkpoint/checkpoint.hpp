// The checkpoint: a copy of the state in LMDB, somewhat older than the state in memory.
//
// Rules     put() accepts the after-images of committed transactions, in order. A thread of its own keeps the last
//           image of each node, and writes them in one atomic batch together with the zxid up to which they are
//           complete. So the state on disk is always that of exactly one zxid.
// Threads   put() and stop() from one thread (the core's). `on_progress` is called on the checkpoint's thread.
// Errors    A commit that fails for any reason but a full disk or corruption stops the process.
// Format    The keys are node ids: a path may be longer than an LMDB key, and a forward scan meets parents before their
//           children.
//
// - A batch is written in slices with pauses, so that it does not delay the log's fsyncs. The pauses are skipped under
//   backpressure and at shutdown.
// - Between batches the thread rewrites a file that is much larger than its records (rewriter.hpp). Batches, snapshots
//   and stop() wait for one slice of that at most. It renews the stable checkpoint (stable_checkpoint.hpp) likewise.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "base/state_images.hpp"
#include "base/summary.hpp"
#include "base/time.hpp"
#include "storage/checkpoint/writer.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>

namespace zabd::storage {

/// When the file is rewritten to reclaim disk space (rewrite_policy.hpp).
struct RewriteOptions {
    std::uint64_t slack_bytes = 8 << 20;     // a smaller gain is not worth a rewrite
    std::uint64_t reserve_bytes = 64 << 20;  // free space that a rewrite leaves to the log
    Millis delay{2'000};                     // for which the file must be oversized; longer after a wasted rewrite
    Millis recent{120'000};                  // for how long a batch counts as recent: above CheckpointTriggers::age
};

/// See stable_checkpoint.hpp.
struct StableOptions {
    std::filesystem::path directory{};
    std::filesystem::path log_directory{};
    std::uint64_t segment_bytes = 0;           // of the log
    std::uint64_t free_bytes_min = 256 << 20;  // on both disks. With less, there is no stable checkpoint
};

/// What the stable checkpoint must know about the log.
struct LogGrowth {
    Zxid begin;               // later records can be read
    std::uint64_t bytes = 0;  // that it has taken on the disk, released or not. Never decreases

    friend bool operator==(const LogGrowth&, const LogGrowth&) = default;
};

/// The part of the log that a file copy of the data directory needs.
struct StableStats {
    Zxid log_needed{};            // the records after this one
    std::uint64_t log_bytes = 0;  // their size on the disk, about
    std::string problem{};        // why there is no stable checkpoint; empty: there is one, or it is being written
    /// Free space on the log's disk, less what the checkpoint may need there to grow and to be copied. It is measured
    /// after the log has changed.
    std::uint64_t log_disk_spare_bytes = 0;
};

class FileWatch;
struct CheckpointMeta;

struct CheckpointOptions {
    std::filesystem::path directory;
    std::uint64_t identity = 0;  // distinguishes this checkpoint from that of another directory
    CheckpointTriggers triggers{};
    RewriteOptions rewrite{};
    StableOptions stable{};
    FileWatch* watch = nullptr;  // after its alarm the checkpoint counts as corrupt
};

struct LoadProgress {
    std::uint64_t nodes = 0;
    std::uint64_t nodes_total = 0;
};

/// Receives the content of a checkpoint: first sessions and ACL lists, then nodes by ascending id.
struct CheckpointVisitor {
    std::function<Result<void>(const SessionImage&)> on_session;
    std::function<Result<void>(const AclImage&)> on_acl;
    std::function<Result<void>(const NodeRecord&, Bytes data)> on_node;
    std::function<void(const LoadProgress&)> on_progress{};  // optional
    Millis progress_interval{1000};
    std::function<void(std::uint64_t)> on_node_count{};  // optional; before the first node
    std::function<void(Zxid)> on_zxid{};                 // optional; before all content
    /// The visitor has this state already. It gets nothing, and a checkpoint with another state is an error.
    const CheckpointMeta* preloaded = nullptr;
};

struct CheckpointSummary {
    Zxid zxid;                 // complete up to here; 0: there was no checkpoint yet
    std::uint64_t digest = 0;  // of the tree at zxid
    std::uint64_t node_count = 0;
    NodeId next_node{};  // lower ids have been used
    SessionId highest_session = SessionId::kNone;
    bool present = false;  // false: a fresh directory
};

struct RewriteStats {
    std::uint64_t count = 0;         // of completed rewrites
    std::uint64_t bytes_before = 0;  // of the file, at the last one
    std::uint64_t bytes_after = 0;
    Millis took{};
    std::string last_error{};  // why an attempt since then has failed or could not begin; empty: none has
};

/// See Checkpoint::hold().
enum class CheckpointHold : std::uint8_t { kNone, kRequested, kHeld };

struct CheckpointStats {
    std::uint64_t size_bytes = 0;     // of the file
    std::uint64_t pending_bytes = 0;  // of images that are not written yet
    /// Batches written since the oldest state that a reader (a backup) still holds. The file grows while it is held.
    std::uint64_t reader_lag = 0;
    Summary write_ms{};         // working time per batch, without pauses
    bool low_on_space = false;  // there is less free space than the next extension of the file takes
    std::string corruption{};   // CheckpointWriter::corruption()
    RewriteStats rewrites{};
    StableStats stable{};
    int pressure_percent = 0;  // see base/pressure.hpp
    CheckpointHold hold = CheckpointHold::kNone;
    std::uint64_t step = 0;  // numbers the thread's work between two waits, so it stays if the disk hangs. 0: it waits
};

/// The state of a checkpoint as the stream that a learner reads (wire/snapshot_stream.hpp). It is the state at exactly
/// one zxid, while the checkpoint continues.
///
/// Threads   any, one at a time. It may outlive the checkpoint.
/// Bounds    The file grows by what changes while this object lives. So it ends if next() is not called for kIdleMax.
///           Its memory is bounded, whatever the size of the tree.
/// Errors    ErrorKind::kCorrupt, or ErrorKind::kIo after it ended for idleness: what was read is then incomplete.
class SnapshotSource {
public:
    static constexpr Millis kIdleMax{10 * 60 * 1000};

    virtual ~SnapshotSource() = default;

    [[nodiscard]] virtual Zxid zxid() const = 0;
    /// Appends about `bytes_about` bytes to `out`, more if a single element is longer. False: this was the end.
    virtual Result<bool> next(std::string& out, std::size_t bytes_about) = 0;
};

class Checkpoint {
public:
    /// Opens the checkpoint and passes its content to `visitor`. Corruption gives ErrorKind::kCorrupt with the file.
    static Result<std::unique_ptr<CheckpointStore>> open_store(const CheckpointOptions& options,
                                                               const CheckpointVisitor& visitor,
                                                               CheckpointSummary& summary);
    /// A checkpoint that writes into `store`, which comes from open_store() and holds the state at `zxid`.
    static std::unique_ptr<Checkpoint> with_store(const CheckpointOptions& options,
                                                  std::unique_ptr<CheckpointStore> store, Zxid zxid);
    virtual ~Checkpoint() = default;

    /// Starts the thread. `on_progress` is called after every change of the progress.
    virtual void start(std::function<void(const CheckpointProgress&)> on_progress) = 0;
    /// False signals backpressure, as CheckpointProgress::behind does: put no more until on_progress reports that it
    /// has ended. Before start() the images are only merged in memory.
    virtual bool put(StateImages images) = 0;
    /// As put() for images that are merged already, in O(1). Call it before any put() and start().
    virtual void adopt(PendingImages images) = 0;
    /// Calls `ready` on the checkpoint's thread: at once if a batch is on disk, else after the first one. It gets
    /// nullptr if no more snapshots can be open, if the disk could not be read or has no space for a batch that it
    /// needs, or if the checkpoint stops first. Requires start().
    virtual void open_snapshot(std::function<void(std::unique_ptr<SnapshotSource>)> ready) = 0;
    /// Begins a batch now with all that was put, at the usual pace. Requires start().
    virtual void request_flush() = 0;
    /// Ends the current batch or writes one, without pauses. Then the file stays as it is, so that another process can
    /// read it: until release(), request_flush(), or until the images that wait take too much memory. Requires start().
    virtual void hold() = 0;
    virtual void release() = 0;
    /// Sets how much memory the checkpoint may borrow (CheckpointTriggers::bytes_borrowed).
    virtual void set_spare_memory(std::uint64_t bytes) = 0;
    /// Call it about every tick. There is no stable checkpoint before the first call.
    virtual void note_log(const LogGrowth& log) = 0;
    /// Writes everything that waits if the disk has space for it and there is no hold, then ends the thread.
    virtual void stop() = 0;
    /// After stop(): returns the images that were not written, so that the caller can free them later.
    [[nodiscard]] virtual PendingImages take_unwritten() = 0;

    [[nodiscard]] virtual CheckpointStats stats() const = 0;  // from any thread
    [[nodiscard]] std::uint64_t size_bytes() const { return stats().size_bytes; }
};

}  // namespace zabd::storage
