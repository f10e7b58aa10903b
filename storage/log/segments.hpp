// The files of the log, without threads: append and sync, truncate, build and release segments, read.
//
// Rules     There is one writer: a batch is written with one call and synced before the next one starts. A new segment
//           file is built at full size under a temporary name, synced and renamed, and its directory is synced, before
//           it is used.
// Threads   one, except for build_segment() and drop_segments(), which touch only their arguments and may run on
//           another thread, and for read(), one call at a time.
// Errors    Failures are returned. After a failed write no function may be called any more, except if there was no
//           space: nobody can know what reached the disk.
//
// - Truncated records stay in their file. The log continues in the next segment, which begins with a batch without
//   records. That batch names the position that it continues, and a scan skips everything that earlier segments hold
//   after that position. It is one write of one sector, so after a crash the log ends either at the old end or at the
//   new one. Truncated records cannot come back, because all later records follow that batch. Segments without valid
//   records are released with the others, oldest first.
// - Where overwriting takes new blocks (ZFS, btrfs, thin volumes), a write or fsync may find no space even in an
//   allocated file. Nobody knows then what reached the disk of that batch, so that file is neither written nor synced
//   again. The log continues in another file, as after a truncation to the last durable record: interrupted(),
//   resume(). From then on the failed batch is ignored. After a crash before that, a start may find it complete, like
//   any batch that was being written.
#pragma once

#include "base/result.hpp"
#include "storage/disk/file.hpp"
#include "storage/log/format.hpp"
#include "storage/log/index.hpp"
#include "storage/log/log.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::storage {

/// Ends the name of a file that is not complete yet. The log removes such files when it is opened.
inline constexpr std::string_view kUnfinishedSuffix = ".tmp";

/// How to build a segment: as a new file of zeros, or from the file of an older segment.
struct SegmentPlan {
    std::filesystem::path path;
    SegmentId id;
    std::uint64_t bytes = 0;
    std::filesystem::path recycled;  // file to reuse; empty: create a new one
    bool zeros = true;               // a new file is written, not only allocated. It reads as zeros either way
};

struct Segment {
    std::uint64_t number = 0;
    std::uint64_t bytes = 0;  // of the file
    std::unique_ptr<File> file;
};

Result<Segment> build_segment(FileSystem& files, const SegmentPlan& plan);

/// The files that a failed build_segment() may have left.
[[nodiscard]] std::vector<std::filesystem::path> partial_files_of(const SegmentPlan& plan);

/// Removes the files in this order, as far as they exist. Each removal is durable before the next one starts. After
/// ErrorKind::kNoSpace it may be called again.
Result<void> drop_segments(FileSystem& files, const std::vector<std::filesystem::path>& paths);

/// Removes what a failed LogSegments::create() left, so that it can be retried.
Result<void> drop_new_log(FileSystem& files, const std::filesystem::path& directory);

class LogSegments {
public:
    /// Scans the segments but the old ones (old_segments.hpp), passes each record after `after` to `visit` in order,
    /// cuts a torn tail and opens the log for appending. Corruption anywhere else gives ErrorKind::kCorrupt with file
    /// and offset, and changes nothing. It is corruption too if `after` is older than the oldest record kept, or if a
    /// zxid is missing. At the first call of `visit`, `scan` already has zxid_begin and the epochs that ended up to
    /// `after`.
    static Result<std::unique_ptr<LogSegments>> open(const LogOptions& options, Zxid after,
                                                     const std::function<void(LogRecord)>& visit, LogScan& scan);

    /// Creates a log that begins after `zxid`, in a directory that has none. Durable on return, except for the
    /// directory itself.
    static Result<std::unique_ptr<LogSegments>> create(const LogOptions& options, Zxid zxid);

    /// Writes the records as one batch and syncs it. Without records, the batch only states that all earlier ones are
    /// durable. Requires has_next() if rolls_for(records). ErrorKind::kNoSpace: the log is interrupted(), and none of
    /// the records was appended.
    Result<void> append(std::span<const LogRecord> records);
    /// True if append() of these records would begin the next segment.
    [[nodiscard]] bool rolls_for(std::span<const LogRecord> records) const;
    /// Durably removes all records after `up_to`, as Log::truncate. Requires has_next() if rolls_for_truncate(up_to).
    /// ErrorKind::kCorrupt: `up_to` is not a position of the log, or the records that lead to it are corrupt; nothing
    /// has changed. ErrorKind::kNoSpace: the log is interrupted(), and resume() will truncate it; after a crash before
    /// that the log ends at the old end or at the new one.
    Result<void> truncate(Zxid up_to);
    [[nodiscard]] bool rolls_for_truncate(Zxid up_to) const;
    /// As Log::read, but returns the records. None: `after` is not, or no longer, a position to read from, or no record
    /// follows it.
    [[nodiscard]] Result<std::vector<LogRecord>> read(Zxid after, std::size_t bytes_max) const;
    /// A write or fsync found no space. Call resume() before the next append() or truncate().
    [[nodiscard]] bool interrupted() const { return interrupted_; }
    /// Continues after the last durable record, in the next segment. Requires has_next(). ErrorKind::kNoSpace: there is
    /// still no space.
    Result<void> resume();

    [[nodiscard]] bool has_next() const {
        return !next_.empty() && !(must_replace_current() && next_.front().number != current_.number);
    }
    [[nodiscard]] std::size_t next_count() const { return next_.size(); }
    [[nodiscard]] std::uint64_t current_bytes() const { return current_.bytes; }
    [[nodiscard]] std::uint64_t next_bytes() const { return has_next() ? next_.front().bytes : 0; }
    /// Bytes that batches may still use in the current segment.
    [[nodiscard]] std::uint64_t free_bytes() const {
        return interrupted_ ? 0 : current_.bytes - std::min(current_.bytes, offset_);
    }

    /// The next segment is missing, and the current one is half full or cannot be used: call
    /// adopt(build_segment(next_plan())).
    [[nodiscard]] bool wants_next() const;
    /// True if recent batches have had several blocks each.
    [[nodiscard]] bool batches_are_large() const;
    [[nodiscard]] SegmentPlan next_plan();
    void adopt(Segment next);

    /// Releases the segments without records after `zxid`. Keeps the newest LogOptions::retain_bytes of them, those
    /// within the reach, those that are being read, and the newest segment with a record, which tells where the log
    /// ends. Returns the files to remove, oldest first.
    std::vector<std::filesystem::path> release_through(Zxid zxid);
    void set_reach(LogReach reach) { reach_ = reach; }
    /// Stops keeping released segments for recycling. Returns their files, oldest first.
    std::vector<std::filesystem::path> release_spares();

    [[nodiscard]] Zxid zxid_last() const { return position_.zxid; }
    /// Records after this one can be read.
    [[nodiscard]] Zxid zxid_begin() const { return index_->zxid_begin(); }
    [[nodiscard]] std::uint64_t size_bytes() const;
    /// What the last release_through() has kept only for the reach. Before the first, what open() did not read.
    [[nodiscard]] std::uint64_t reach_bytes() const { return reach_bytes_; }

private:
    struct Closed {
        std::uint64_t number = 0;
        std::uint64_t bytes = 0;
        Zxid zxid_last;
    };
    class Opening;

    explicit LogSegments(const LogOptions& options);

    [[nodiscard]] std::filesystem::path path_of(std::uint64_t number) const;
    Result<void> write_batch(std::span<const LogRecord> records);
    /// Notes the interruption if there was no space, and returns the error.
    std::unexpected<Error> write_failed(const Error& error);
    /// The log was interrupted before the current segment had a valid batch. Another file with the same number must
    /// replace it, because an empty segment between others would be corruption.
    [[nodiscard]] bool must_replace_current() const { return interrupted_ && offset_ == kBlockBytes; }
    /// The position of the log at this zxid, read from the files.
    [[nodiscard]] Result<LogPosition> position_at(Zxid zxid) const;
    /// Sets the end of the log back in memory.
    void set_end(const LogPosition& position);
    void begin_next_segment();
    void close_current();

    LogOptions options_;
    LogPosition position_;  // end of the log; everything up to it is durable between calls
    Zxid zxid_released_;
    LogReach reach_;
    std::uint64_t reach_bytes_ = 0;
    std::unique_ptr<LogIndex> index_;

    std::deque<Closed> closed_;  // oldest first
    Segment current_;
    std::uint64_t offset_ = kBlockBytes;  // of the next batch in current_
    bool interrupted_ = false;
    std::deque<Segment> next_;             // built, empty, oldest first
    std::deque<Closed> spare_;             // released, waiting to be recycled, oldest first
    std::uint64_t batch_bytes_usual_ = 0;  // a moving average, in which a single batch counts little
    std::string batch_;                    // the last batch; a member so that its memory is reused
};

}  // namespace zabd::storage
