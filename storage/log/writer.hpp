// The logic of the log's thread: groups records into batches (group commit) and keeps the next segment ready. It has no
// thread of its own, so the simulator can run it over a faulty disk.
//
// Rules     Records become durable, and truncations are done, in the order in which they were added. Slow work on files
//           is a SegmentJob, which may run beside write_batch(), one at a time.
// Errors    On a full disk, a segment that cannot be built is not an error. progress() then says how many bytes of
//           batches still fit; later records wait, and the job is retried every kRetrySpace. A batch whose write or
//           fsync finds no space waits too, and is then written to another file (LogSegments::interrupted). Where a
//           removal needs space, it is repeated before any other work on files, so the numbers of the segments get no
//           gap.
//           Failures are returned. After an error no function may be called any more, because it is unknown what
//           reached the disk.
// Threads   one at a time, except for run_segment_job(). Callers pass the time.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "storage/log/log.hpp"
#include "storage/log/segments.hpp"

#include <cstddef>
#include <deque>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace zabd::storage {

/// Work on segment files: remove some, then build one.
struct SegmentJob {
    std::vector<std::filesystem::path> drop;
    std::optional<SegmentPlan> build;
};
struct SegmentJobResult {
    std::optional<Segment> built;
    bool out_of_space = false;
    std::vector<std::filesystem::path> undropped{};  // files whose removal found no space, oldest first
};
Result<SegmentJobResult> run_segment_job(FileSystem& files, const SegmentJob& job);

class LogWriter {
public:
    static constexpr Millis kRetrySpace{1000};
    /// A batch ends with the record that reaches this size: large enough to share the cost of an fsync, small enough to
    /// keep its latency low.
    static constexpr std::uint64_t kBatchBytesMax = 4 << 20;
    /// After a batch that took so long, the number of fsyncs limits the throughput. The next one may nearly fill a
    /// segment of the default size.
    static constexpr Millis kSlowBatch{500};
    static constexpr std::uint64_t kSlowBatchBytesMax = 15 << 20;

    explicit LogWriter(std::unique_ptr<LogSegments> segments) : segments_(std::move(segments)) {}

    void add(LogRecord record);
    /// Truncates the log (LogSegments::truncate), in order with add(). It is a batch of its own, without records.
    void truncate(Zxid up_to);
    /// The checkpoint holds everything up to `zxid`: segments without later records may be released.
    void release_through(Zxid zxid) {
        released_ = zxid;
        release_due_ = true;
    }
    /// As Log::set_reach().
    void set_reach(LogReach reach) {
        segments_->set_reach(reach);
        release_due_ = true;
    }
    /// As Log::request_next_segment().
    void request_next_segment() { next_requested_ = !segments_->has_next(); }
    /// How long the last write_batch() took.
    void note_batch_time(Millis took) { slow_ = took >= kSlowBatch; }
    /// The job of a graceful shutdown. It removes the files kept for recycling, which the next start would read and
    /// check.
    [[nodiscard]] SegmentJob last_segment_job();

    [[nodiscard]] bool empty() const { return begin_ == queue_.size() && truncations_waiting_.empty(); }
    /// The first waiting record or truncation fits on the disk.
    [[nodiscard]] bool has_batch() const;
    /// The records that write_batch() will write. Empty if has_batch() is false or the next batch is a truncation.
    [[nodiscard]] std::span<const LogRecord> next_batch() const;
    /// Writes and syncs one batch of what waits, or the batch that resumes an interrupted log. Requires has_batch().
    Result<void> write_batch();
    /// Ends the log in a graceful shutdown with a batch that names all earlier ones durable. On a full disk it may be
    /// missing.
    Result<void> write_end();

    /// nullopt: no job is due. The caller runs the job and passes the result to finish_segment_job() before it asks for
    /// the next.
    [[nodiscard]] std::optional<SegmentJob> next_segment_job(Instant now);
    void finish_segment_job(SegmentJobResult result, Instant now);
    /// While the disk is full: the time at which next_segment_job() has to be called again.
    [[nodiscard]] std::optional<Instant> retry_at() const { return retry_at_; }

    [[nodiscard]] LogProgress progress() const;
    /// Records in memory: those that wait, and at most as many that are already written.
    [[nodiscard]] std::size_t kept() const { return queue_.size(); }
    [[nodiscard]] const LogSegments& segments() const { return *segments_; }

private:
    struct Truncation {
        std::size_t at = 0;  // index in queue_ of the record before which it is due
        Zxid up_to;
    };
    /// Waiting records up to the next truncation.
    [[nodiscard]] std::span<const LogRecord> waiting() const;
    [[nodiscard]] bool truncation_due() const {
        return !truncations_waiting_.empty() && truncations_waiting_.front().at == begin_;
    }
    Result<void> write_truncation();
    /// Notes that the disk is full, which is not an error. Returns all other errors.
    Result<void> tolerate_full_disk(Result<void> written);
    [[nodiscard]] bool wants_two_segments() const;
    void drop_written_records();
    [[nodiscard]] bool has_space_for(std::span<const LogRecord> records) const;

    std::unique_ptr<LogSegments> segments_;
    std::vector<LogRecord> queue_;
    std::size_t begin_ = 0;  // index in queue_ of the first record that waits; those before it are written
    std::deque<Truncation> truncations_waiting_;
    std::uint64_t truncations_done_ = 0;
    std::optional<Zxid> released_;
    std::vector<std::filesystem::path> undropped_;  // to be removed by the next job, oldest first
    std::optional<Instant> retry_at_;               // while the disk is full
    bool release_due_ = false;
    bool slow_ = false;
    bool next_requested_ = false;
    bool found_no_space_ = false;  // a write failed for lack of space, and retry_at_ is not set for it yet
    bool space_unproven_ = false;  // a write found no space, and no waiting record has been written since
};

}  // namespace zabd::storage
