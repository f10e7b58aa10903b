// The transaction log (write-ahead log, WAL): segments of framed records, written by one thread with group commit.
//
// Rules     append() collects records, flush() hands them to the writer thread. The thread writes everything that is
//           queued, syncs once and reports how far the log is durable. Records become durable in order.
// Threads   append(), truncate(), flush(), read(), discard_through(), set_reach() and stop() from one thread (the
//           core's). `on_progress` is called on the writer thread, the callback of read() on the reading thread.
//           Appended bytes are shared, not copied, until they are written.
// Errors    A write or fsync that fails is never retried: the process stops, because it is unknown what reached the
//           disk (docs/internals/storage.md).
//           A full disk is not an error while serving: queued records wait, and LogProgress says how many bytes still
//           fit.
// Invariant zxid_begin <= zxid_durable. Appended zxids have no gaps, and only a truncation lowers the end of the log.
// Bounds    The queue is bounded by the core's limit of outstanding requests.
//
// Written records can be read back on a separate thread, for lagging learners. A read sees nothing that was
// truncated, and the segments that it reads are not released meanwhile.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/log_record.hpp"
#include "base/result.hpp"
#include "base/summary.hpp"
#include "storage/progress.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::storage {

class FileSystem;
class LogSegments;
struct LogPrefix;

struct LogOptions {
    std::filesystem::path directory{};
    std::size_t segment_bytes = 16 << 20;  // a segment is closed when the next batch would exceed this
    std::uint64_t identity = 0;            // distinguishes this log from that of another directory
    /// Segments that the checkpoint covers are kept for lagging learners: the newest ones, up to this many bytes.
    std::uint64_t retain_bytes = 64 << 20;
    /// Of the segments that the checkpoint covers, a start reads only the newest ones, about so many bytes.
    std::uint64_t checked_bytes = 32 << 20;
    bool pacing = true;           // see sync_pacer.hpp
    FileSystem* files = nullptr;  // nullptr: real_file_system()
    /// For open(): the visitor has these records already (tailer.hpp), and gets only later ones. If the log has them no
    /// more, open() fails and changes nothing.
    const LogPrefix* preloaded = nullptr;
    bool fetched = false;  // for open(): the page cache has only what was just read from the disk
};

/// What LogSegments::open() found while it read all records after `after`, in order.
struct LogScan {
    Zxid zxid_last;                  // of the last valid record; `after` if there is none
    Zxid zxid_begin{};               // records after this one can be read
    std::vector<Zxid> epoch_ends{};  // the last zxid of each finished epoch, after zxid_begin and up to zxid_last
    std::uint64_t torn_bytes = 0;    // cut from the tail: written but never acknowledged
};

class Log {
public:
    /// `segments` were opened or created with these options.
    static std::unique_ptr<Log> with_segments(const LogOptions& options, std::unique_ptr<LogSegments> segments);
    virtual ~Log() = default;

    /// Call it before start().
    [[nodiscard]] virtual LogProgress progress() const = 0;
    /// Starts the writer thread. `on_progress` is called after every change of the progress.
    virtual void start(std::function<void(const LogProgress&)> on_progress) = 0;
    virtual void append(Zxid zxid, Bytes txn) = 0;
    /// Removes all records after `up_to`, in order with append(): the next record appended continues `up_to`. `up_to`
    /// must be a position of the log (the zxid of a record, or where the log begins) and not below what was discarded.
    /// Needs no flush(). Durable when LogProgress::truncations counts it; after a crash before that, the log ends at
    /// the old end or at the new one.
    virtual void truncate(Zxid up_to) = 0;
    /// Never waits for the disk, which may hang.
    virtual void flush() = 0;
    using Records = std::vector<LogRecord>;
    /// Passes the records after `after` to `done`: about `bytes_max` bytes in all, but at least one record. Reads are
    /// answered in order. A read sees everything that is written when its turn comes (not what is queued), durable or
    /// not, and nothing that was truncated before the call. `done` gets no records if `after` is not, or no longer, a
    /// position from which the log can be read, if no record follows it, or if the disk could not be read
    /// (Stats::read_error). Requires start(). Reads that have not begun when stop() is called are not answered.
    virtual void read(Zxid after, std::size_t bytes_max, std::function<void(Records)> done) = 0;
    /// The checkpoint holds everything up to `zxid`: segments without later records may be removed.
    virtual void discard_through(Zxid zxid) = 0;
    /// From now on, these segments stay although discard_through() allows their removal.
    virtual void set_reach(LogReach reach) = 0;
    /// Builds the next segment now, if it is missing. Otherwise that begins when the current one is half full.
    virtual void request_next_segment() = 0;
    /// Flushes, writes and syncs what is queued (on a full disk: what fits), removes the segments that wait to be
    /// recycled, then ends the thread.
    virtual void stop() = 0;

    struct Stats {
        std::uint64_t syncs = 0;
        std::uint64_t records = 0;
        std::uint64_t bytes = 0;
        Summary sync_records{};
        std::uint64_t sync_us_min = 0;
        std::uint64_t sync_us_max = 0;
        std::uint64_t sync_us_max_recent = 0;  // within the last second or two
        std::uint64_t sync_us_sum = 0;
        std::uint64_t sync_us_now = 0;  // how long the running fsync has taken so far; 0: none is running
        std::uint64_t size_bytes = 0;   // of the segments on disk
        std::uint64_t reach_bytes = 0;  // those of them that are kept only for set_reach()
        /// Of all batches since the start, in whole blocks, and of the closed segments that the start found beyond
        /// LogOptions::retain_bytes.
        std::uint64_t grown_bytes = 0;
        std::uint64_t reads_failed = 0;
        std::uint64_t reads_corrupt = 0;  // those of them that found corruption or a bad block
        std::string read_error{};         // of the last failed read, with file and offset
    };
    [[nodiscard]] virtual Stats stats() const = 0;  // from any thread
};

}  // namespace zabd::storage
