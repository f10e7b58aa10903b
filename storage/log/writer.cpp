#include "storage/log/writer.hpp"

#include "base/assert.hpp"
#include "storage/log/format.hpp"

#include <cstdint>
#include <utility>

namespace zabd::storage {

namespace {

std::vector<std::filesystem::path> followed_by(std::vector<std::filesystem::path> paths,
                                               const std::vector<std::filesystem::path>& later) {
    paths.insert(paths.end(), later.begin(), later.end());
    return paths;
}

Result<SegmentJobResult> drop_later(const Error& error, std::vector<std::filesystem::path> paths) {
    if (error.code != ErrorKind::kNoSpace) return std::unexpected(error);
    return SegmentJobResult{.built = {}, .out_of_space = true, .undropped = std::move(paths)};
}

/// How many of the first records it takes to reach this size, or all.
std::size_t count_up_to(std::span<const LogRecord> records, std::uint64_t bytes_max) {
    std::size_t count = 0;
    for (std::uint64_t bytes = 0; count < records.size() && bytes < bytes_max; ++count)
        bytes += kRecordHeaderBytes + records[count].txn.size();
    return count;
}

}  // namespace

Result<SegmentJobResult> run_segment_job(FileSystem& files, const SegmentJob& job) {
    if (auto dropped = drop_segments(files, job.drop); !dropped) {
        const bool recycles = job.build && !job.build->recycled.empty();
        return drop_later(dropped.error(), recycles ? followed_by(job.drop, {job.build->recycled}) : job.drop);
    }
    if (!job.build) return SegmentJobResult{};
    auto built = build_segment(files, *job.build);
    if (built) return SegmentJobResult{.built = std::move(*built)};
    if (built.error().code != ErrorKind::kNoSpace) return std::unexpected(built.error());
    const auto leftovers = partial_files_of(*job.build);
    if (auto dropped = drop_segments(files, leftovers); !dropped) return drop_later(dropped.error(), leftovers);
    return SegmentJobResult{.built = {}, .out_of_space = true};
}

void LogWriter::add(LogRecord record) { queue_.push_back(std::move(record)); }

void LogWriter::truncate(Zxid up_to) { truncations_waiting_.push_back({.at = queue_.size(), .up_to = up_to}); }

std::span<const LogRecord> LogWriter::waiting() const {
    const auto end = truncations_waiting_.empty() ? queue_.size() : truncations_waiting_.front().at;
    ZABD_ASSERT(begin_ <= end && end <= queue_.size());
    return std::span(queue_).subspan(begin_, end - begin_);
}

bool LogWriter::has_space_for(std::span<const LogRecord> records) const {
    return segments_->has_next() || !segments_->rolls_for(records);
}

bool LogWriter::has_batch() const {
    if (segments_->interrupted()) return segments_->has_next();
    if (truncation_due())
        return segments_->has_next() || !segments_->rolls_for_truncate(truncations_waiting_.front().up_to);
    return !waiting().empty() && has_space_for(waiting().first(1));
}

std::span<const LogRecord> LogWriter::next_batch() const {
    if (segments_->interrupted()) return {};
    const auto records = waiting();
    auto count = count_up_to(records, slow_ ? kSlowBatchBytesMax : kBatchBytesMax);
    while (count > 0 && !has_space_for(records.first(count))) count /= 2;
    return records.first(count);
}

Result<void> LogWriter::write_batch() {
    if (segments_->interrupted()) {
        auto resumed = tolerate_full_disk(segments_->resume());
        space_unproven_ = space_unproven_ && !empty();
        return resumed;
    }
    if (truncation_due()) return write_truncation();
    const auto batch = next_batch();
    ZABD_ASSERT(!batch.empty());
    if (auto written = segments_->append(batch); !written) return tolerate_full_disk(std::move(written));
    ZABD_ASSERT(segments_->zxid_last() == batch.back().zxid);
    space_unproven_ = false;
    begin_ += batch.size();
    drop_written_records();
    return {};
}

Result<void> LogWriter::write_truncation() {
    const auto up_to = truncations_waiting_.front().up_to;
    // After kNoSpace resume() truncates the log; the truncation is then tried again and finds nothing to do.
    if (auto truncated = segments_->truncate(up_to); !truncated) return tolerate_full_disk(std::move(truncated));
    ZABD_ASSERT(segments_->zxid_last() == up_to);
    space_unproven_ = false;
    truncations_waiting_.pop_front();
    ++truncations_done_;
    return {};
}

Result<void> LogWriter::tolerate_full_disk(Result<void> written) {
    if (written || written.error().code != ErrorKind::kNoSpace) return written;
    found_no_space_ = space_unproven_ = true;
    return {};
}

void LogWriter::drop_written_records() {
    if (begin_ * 2 < queue_.size()) return;  // moving the rest costs little per record, and little stays in memory
    queue_.erase(queue_.begin(), queue_.begin() + static_cast<std::ptrdiff_t>(begin_));
    for (auto& truncation : truncations_waiting_) truncation.at -= begin_;
    begin_ = 0;
}

Result<void> LogWriter::write_end() {
    ZABD_ASSERT(!has_batch());
    if (segments_->interrupted() || !has_space_for({})) return {};
    return tolerate_full_disk(segments_->append({}));
}

/// A large batch may use up the next segment, so the one after it is built meanwhile.
bool LogWriter::wants_two_segments() const {
    return slow_ && segments_->next_count() < 2 && count_up_to(waiting(), kBatchBytesMax) < waiting().size();
}

std::optional<SegmentJob> LogWriter::next_segment_job(Instant now) {
    if (std::exchange(found_no_space_, false)) retry_at_ = now + kRetrySpace;
    if (!undropped_.empty() && now < *retry_at_) return std::nullopt;
    SegmentJob job{.drop = std::exchange(undropped_, {}), .build = {}};
    if (std::exchange(release_due_, false) && released_)
        job.drop = followed_by(std::move(job.drop), segments_->release_through(*released_));
    // On a full disk a segment is built also to find out whether there is space again.
    const bool wanted =
        retry_at_ || next_requested_ || segments_->wants_next() || (!empty() && !has_batch()) || wants_two_segments();
    if (wanted && (!retry_at_ || now >= *retry_at_)) job.build = segments_->next_plan();
    if (job.build && retry_at_) job.build->zeros = true;  // on some disks, allocating alone shows nothing
    if (job.drop.empty() && !job.build) return std::nullopt;
    return job;
}

void LogWriter::finish_segment_job(SegmentJobResult result, Instant now) {
    if (result.built) {
        segments_->adopt(std::move(*result.built));
        if (segments_->reach_bytes() != 0) release_due_ = true;  // the log may have outgrown the reach's bytes
        next_requested_ = false;
        retry_at_.reset();
    }
    if (result.out_of_space) retry_at_ = now + kRetrySpace;
    undropped_ = std::move(result.undropped);
}

SegmentJob LogWriter::last_segment_job() {
    return {.drop = followed_by(std::exchange(undropped_, {}), segments_->release_spares()), .build = {}};
}

LogProgress LogWriter::progress() const {
    LogProgress progress{.zxid_durable = segments_->zxid_last(),
                         .zxid_begin = segments_->zxid_begin(),
                         .truncations = truncations_done_,
                         .segment_bytes = segments_->current_bytes(),
                         .allocated_bytes = segments_->free_bytes(),
                         .has_next_segment = segments_->has_next()};
    ZABD_ASSERT(progress.zxid_begin <= progress.zxid_durable);
    const bool waits = segments_->interrupted() || (space_unproven_ && !empty());
    if (waits) progress.free_bytes = 0;
    if (retry_at_ && !waits) progress.free_bytes = truncations_waiting_.empty() ? segments_->free_bytes() : 0;
    // The free space of the two segments is not added: a batch that does not fit leaves the rest of the current one
    // unused.
    if (progress.free_bytes == kUnlimitedSpace && progress.has_next_segment) {
        progress.segment_bytes = segments_->next_bytes();
        progress.allocated_bytes = progress.segment_bytes - kBlockBytes;
    }
    return progress;
}

}  // namespace zabd::storage
