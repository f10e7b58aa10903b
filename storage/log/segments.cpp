#include "storage/log/segments.hpp"

#include "base/assert.hpp"
#include "base/result.hpp"
#include "base/text.hpp"
#include "storage/disk/file.hpp"
#include "storage/log/format.hpp"
#include "storage/log/index.hpp"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kSparesMax = 4;
/// Zeros save each fsync a write of the file system's journal, but the disk gets all bytes twice, and syncs wait for
/// the zeros of the next segment. That only pays for batches below this size.
constexpr std::uint64_t kLargeBatchBytes = 16 << 10;
constexpr std::size_t kRecordsAhead = 8;

fs::path unfinished(const SegmentPlan& plan) { return plan.path.string() + std::string(kUnfinishedSuffix); }

/// Creates the file under its temporary name, or renames the recycled one to it. A recycled file keeps its old content.
Result<std::unique_ptr<File>> create_or_recycle(FileSystem& files, const SegmentPlan& plan, const fs::path& temporary) {
    if (plan.recycled.empty()) return files.create(temporary);
    ZABD_TRY(files.rename(plan.recycled, temporary));
    // Synced before the header is overwritten: otherwise a crash may leave the new header under the old name.
    ZABD_TRY(files.sync_directory(temporary.parent_path()));
    return files.open(temporary);
}

std::uint64_t batch_bytes(std::span<const LogRecord> records) {
    std::uint64_t bytes = kBatchHeaderBytes;
    for (const auto& record : records) bytes += kRecordHeaderBytes + record.txn.size();
    return bytes;
}

/// Called with each position and the record that leads to it; for the first position the record is nullptr. Return
/// false to stop.
using PositionVisitor = std::function<bool(const LogPosition&, const RecordView*)>;

constexpr std::uint64_t kBytesAtOnce = 64 << 10;

/// A part of a file in memory, read ahead.
class Window {
public:
    Window(File& file, std::uint64_t end) : file_(file), end_(end) {}

    /// At least `bytes` bytes from `offset` on, or fewer if the file ends before.
    Result<std::string_view> at(std::uint64_t offset, std::uint64_t bytes) {
        bytes = std::min(bytes, end_ - std::min(end_, offset));
        if (offset < begin_ || offset + bytes > begin_ + content_.size()) {
            content_.resize(std::min(std::max(bytes, kBytesAtOnce), end_ - offset));
            const auto read = ZABD_TRY(file_.read_at(offset, content_));
            content_.resize(read);
            begin_ = offset;
        }
        return std::string_view(content_).substr(offset - begin_);
    }

private:
    File& file_;
    std::uint64_t end_;
    std::uint64_t begin_ = 0;
    std::string content_;
};

class Walk {
public:
    Walk(const LogOptions& log, const PositionVisitor& visit) : log_(log), visit_(visit) {}

    Result<void> walk_segment(const LogIndex::Extent& extent) {
        path_ = log_.directory / segment_name(extent.segment);
        const auto file = ZABD_TRY(log_.files->open_to_read(path_));
        Window window(*file, extent.end);
        for (auto offset = extent.begin; continuing_ && offset < extent.end;)
            offset = ZABD_TRY(read_batch(window, extent, offset));
        return {};
    }

    [[nodiscard]] bool continuing() const { return continuing_; }

private:
    [[nodiscard]] std::unexpected<Error> corruption(std::uint64_t offset, std::string_view what) const {
        return failure(ErrorKind::kCorrupt,
                       path_.string() + ": corrupt at byte " + std::to_string(offset) + ": " + std::string(what));
    }

    /// Visits the records of the batch at `offset`. Returns the offset at which to continue.
    Result<std::uint64_t> read_batch(Window& window, const LogIndex::Extent& extent, std::uint64_t offset) {
        auto bytes = window.at(offset, kBatchHeaderBytes);
        if (!bytes) return std::unexpected(bytes.error());
        auto header = decode_batch_header_at(*bytes, {log_.identity, extent.segment}, offset);
        if (!header) return corruption(offset, "invalid batch header");
        const auto end = header->end();
        bytes = window.at(offset, kBatchHeaderBytes + header->body_bytes);
        if (!bytes) return std::unexpected(bytes.error());
        header->offset = 0;
        std::optional<std::uint64_t> broken_at;
        decode_batch_body(*bytes, *header, records_, broken_at);
        if (broken_at) return corruption(offset + *broken_at, "invalid record");
        if (position_ && *position_ != header->before)
            return corruption(offset, "a batch does not continue the previous one");
        if (!position_) {
            position_ = header->before;
            continuing_ = visit_(*position_, nullptr);
        }
        visit_records(extent.zxid_last);
        return position_->zxid == extent.zxid_last ? extent.end : end;  // truncated records may follow
    }

    void visit_records(Zxid zxid_last) {
        for (const auto& record : records_) {
            if (!continuing_ || record.zxid > zxid_last) return;
            position_ = advanced(*position_, record);
            continuing_ = visit_(*position_, &record);
        }
    }

    const LogOptions& log_;
    const PositionVisitor& visit_;
    std::filesystem::path path_;
    std::optional<LogPosition> position_;
    std::vector<RecordView> records_;
    bool continuing_ = true;
};

/// Reads records from the log's files, starting at a batch that the index has found.
///
/// It checks every checksum, and that each batch continues the previous one.
///
/// Errors    ErrorKind::kCorrupt with file and offset; ErrorKind::kIo.
/// Threads   any: it opens the files itself, and reads no bytes that the writer still changes.
Result<void> walk_log(const LogOptions& log, std::span<const LogIndex::Extent> extents, const PositionVisitor& visit) {
    Walk walk(log, visit);
    for (const auto& extent : extents) {
        if (!walk.continuing()) break;
        ZABD_TRY(walk.walk_segment(extent));
    }
    return {};
}

}  // namespace

Result<Segment> build_segment(FileSystem& files, const SegmentPlan& plan) {
    const auto temporary = unfinished(plan);
    const bool recycled = !plan.recycled.empty();
    auto file = ZABD_TRY(create_or_recycle(files, plan, temporary));
    if (!recycled) ZABD_TRY(file->allocate(plan.bytes));
    file->bypass_cache();  // not earlier: on some file systems allocate() writes single bytes
    const auto header = encode_segment_header({.id = plan.id, .recycled = recycled, .bytes = plan.bytes});
    ZABD_TRY(file->write_at(0, header));
    if (!recycled && plan.zeros) ZABD_TRY(write_zeros(*file, header.size(), plan.bytes));
    ZABD_TRY(file->sync_all());
    ZABD_TRY(files.rename(temporary, plan.path));
    ZABD_TRY(files.sync_directory(plan.path.parent_path()));
    return Segment{.number = plan.id.number, .bytes = plan.bytes, .file = std::move(file)};
}

std::vector<fs::path> partial_files_of(const SegmentPlan& plan) {
    if (plan.recycled.empty()) return {unfinished(plan)};
    return {plan.recycled, unfinished(plan)};
}

Result<void> drop_segments(FileSystem& files, const std::vector<fs::path>& paths) {
    for (const auto& path : paths) {
        const auto names = ZABD_TRY(files.list(path.parent_path()));
        if (std::ranges::binary_search(names, path.filename().string())) ZABD_TRY(files.remove(path));
        ZABD_TRY(files.sync_directory(path.parent_path()));
    }
    return {};
}

Result<void> drop_new_log(FileSystem& files, const fs::path& directory) {
    return drop_segments(files, {directory / segment_name(1)});
}

LogSegments::LogSegments(const LogOptions& options) : options_(options), index_(std::make_unique<LogIndex>(Zxid{})) {}

Result<void> LogSegments::append(std::span<const LogRecord> records) {
    ZABD_ASSERT(!interrupted_);
    if (rolls_for(records)) begin_next_segment();
    return write_batch(records);
}

Result<void> LogSegments::write_batch(std::span<const LogRecord> records) {
    BatchEncoder encoder(batch_, {.segment = {options_.identity, current_.number},
                                  .offset = offset_,
                                  .before = position_,
                                  .zxid_durable = position_.zxid});
    for (std::size_t i = 0; i < records.size(); ++i) {
        if (i + kRecordsAhead < records.size()) records[i + kRecordsAhead].txn.prefetch();  // another thread wrote it
        encoder.add(records[i].zxid, records[i].txn.view());
    }
    const auto position = encoder.finish();
    ZABD_ASSERT(position.zxid == (records.empty() ? position_.zxid : records.back().zxid));
    ZABD_ASSERT(batch_.size() % kBlockBytes == 0);
    if (auto written = current_.file->write_at(offset_, batch_); !written) return write_failed(written.error());
    index_->add_batch(current_.number, offset_, offset_ + batch_.size(), position_.zxid, position.zxid);
    if (auto synced = current_.file->sync_data(); !synced) return write_failed(synced.error());
    position_ = position;
    offset_ += batch_.size();
    batch_bytes_usual_ = (15 * batch_bytes_usual_ + std::min<std::uint64_t>(batch_.size(), 4 * kLargeBatchBytes)) / 16;
    current_.bytes = std::max(current_.bytes, offset_);
    return {};
}

std::unexpected<Error> LogSegments::write_failed(const Error& error) {
    if (error.code == ErrorKind::kNoSpace) {
        interrupted_ = true;
        index_->cut(position_.zxid);
    }
    return std::unexpected(error);
}

Result<void> LogSegments::resume() {
    ZABD_ASSERT(interrupted_);
    begin_next_segment();
    return write_batch({});
}

Result<void> LogSegments::truncate(Zxid up_to) {
    ZABD_ASSERT(up_to >= zxid_released_ && !interrupted_);
    if (up_to == position_.zxid) return {};
    const auto position = ZABD_TRY(position_at(up_to));
    ZABD_ASSERT(position.zxid == up_to && up_to < position_.zxid);
    set_end(position);
    begin_next_segment();
    return write_batch({});
}

bool LogSegments::rolls_for_truncate(Zxid up_to) const { return up_to != position_.zxid; }

void LogSegments::set_end(const LogPosition& position) {
    position_ = position;
    for (auto& segment : closed_) segment.zxid_last = std::min(segment.zxid_last, position.zxid);
    index_->cut(position.zxid);
}

Result<LogPosition> LogSegments::position_at(Zxid zxid) const {
    std::optional<LogPosition> found;
    if (const auto reading = index_->read_after(zxid)) {
        const auto walked = walk_log(options_, reading->extents, [&](const LogPosition& position, const RecordView*) {
            if (position.zxid == zxid) found = position;
            return position.zxid < zxid;
        });
        if (!walked) return std::unexpected(walked.error());
    }
    if (found) return *found;
    return failure(ErrorKind::kCorrupt, options_.directory.string() + ": cannot truncate the log to zxid=" + hex(zxid) +
                                            ": it has no such record");
}

Result<std::vector<LogRecord>> LogSegments::read(Zxid after, std::size_t bytes_max) const {
    std::vector<LogRecord> records;
    const auto reading = index_->read_after(after);
    if (!reading) return records;
    bool found_after = false;
    std::size_t bytes = 0;
    const auto walked =
        walk_log(options_, reading->extents, [&](const LogPosition& position, const RecordView* record) {
            if (position.zxid <= after) {
                found_after = position.zxid == after;
                return true;
            }
            if (!found_after) return false;
            records.push_back({.zxid = record->zxid, .txn = Bytes::copy_of(record->txn)});
            bytes += kRecordHeaderBytes + record->txn.size();
            return bytes < bytes_max;
        });
    if (!walked) return std::unexpected(walked.error());
    return records;
}

bool LogSegments::rolls_for(std::span<const LogRecord> records) const {
    const bool empty = offset_ == kBlockBytes;  // an empty segment takes even a batch that is longer than a segment
    return !empty && offset_ + to_block_end(batch_bytes(records)) > current_.bytes;
}

void LogSegments::begin_next_segment() {
    ZABD_ASSERT(has_next());
    if (!must_replace_current()) close_current();
    interrupted_ = false;
    current_ = std::move(next_.front());
    next_.pop_front();
    offset_ = kBlockBytes;
}

void LogSegments::close_current() {
    closed_.push_back({.number = current_.number, .bytes = current_.bytes, .zxid_last = position_.zxid});
}

bool LogSegments::batches_are_large() const { return batch_bytes_usual_ >= kLargeBatchBytes; }

bool LogSegments::wants_next() const { return !has_next() && (interrupted_ || offset_ >= current_.bytes / 2); }

SegmentPlan LogSegments::next_plan() {
    const auto last = next_.empty() ? current_.number : next_.back().number;
    const auto number = must_replace_current() && !has_next() ? current_.number : last + 1;
    SegmentPlan plan{
        .path = path_of(number), .id = {options_.identity, number}, .bytes = options_.segment_bytes, .recycled = {}};
    plan.zeros = interrupted_ || !batches_are_large();
    if (!spare_.empty()) {
        plan.recycled = path_of(spare_.front().number);
        spare_.pop_front();
    }
    return plan;
}

void LogSegments::adopt(Segment next) {
    if (next.number == current_.number) {
        ZABD_ASSERT(must_replace_current() && !has_next());
        return next_.push_front(std::move(next));
    }
    ZABD_ASSERT(next.number == (next_.empty() ? current_.number : next_.back().number) + 1);
    next_.push_back(std::move(next));
}

std::vector<fs::path> LogSegments::release_through(Zxid zxid) {
    if (offset_ == kBlockBytes) return {};  // the last record is in a closed segment, which must stay
    zxid_released_ = std::max(zxid_released_, zxid);
    std::uint64_t covered_bytes = 0;
    std::uint64_t closed_bytes = 0;
    for (const auto& segment : closed_) {
        covered_bytes += segment.zxid_last <= zxid ? segment.bytes : 0;
        closed_bytes += segment.bytes;
    }
    const auto reaches_oldest = [&] {
        return closed_.front().zxid_last > reach_.after && closed_bytes <= reach_.bytes_max;
    };
    std::vector<Closed> released(spare_.begin(), spare_.end());
    while (covered_bytes > options_.retain_bytes && !reaches_oldest() && index_->release(closed_.front().number)) {
        covered_bytes -= closed_.front().bytes;
        closed_bytes -= closed_.front().bytes;
        released.push_back(closed_.front());
        closed_.pop_front();
    }
    reach_bytes_ = covered_bytes - std::min(covered_bytes, options_.retain_bytes);
    // The newest ones are kept for recycling, so that the numbers of the files on disk have no gap.
    std::size_t dropped = released.size();
    while (dropped > 0 && released.size() - dropped < kSparesMax &&
           released[dropped - 1].bytes == options_.segment_bytes) {
        --dropped;
    }
    spare_.assign(released.begin() + static_cast<std::ptrdiff_t>(dropped), released.end());
    ZABD_ASSERT(zxid_begin() <= position_.zxid);
    std::vector<fs::path> paths;
    paths.reserve(dropped);
    for (std::size_t n = 0; n < dropped; ++n) paths.push_back(path_of(released[n].number));
    return paths;
}

std::vector<fs::path> LogSegments::release_spares() {
    std::vector<fs::path> paths;
    for (const auto& spare : std::exchange(spare_, {})) paths.push_back(path_of(spare.number));
    return paths;
}

std::uint64_t LogSegments::size_bytes() const {
    std::uint64_t bytes = current_.bytes;
    for (const auto& segment : closed_) bytes += segment.bytes;
    for (const auto& segment : spare_) bytes += segment.bytes;
    for (const auto& segment : next_) bytes += segment.bytes;
    return bytes;
}

fs::path LogSegments::path_of(std::uint64_t number) const { return options_.directory / segment_name(number); }

}  // namespace zabd::storage
