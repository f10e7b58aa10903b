// Opens the log at a start: reads the segments, passes their records on, and repairs the tail.
//
// Rules     Everything is read and checked before anything on disk is changed. Corruption gives an error and changes
//           nothing.
// Threads   the caller's; nothing else uses the log yet.
//
// - A torn tail, the bytes of a batch that a crash interrupted, is overwritten with zeros. Where overwriting finds no
//   space, the log continues in another segment.
// - A segment that begins with a batch without records truncates earlier segments: their records after the position
//   that this batch names are not passed on.
// - Of an old segment (old_segments.hpp), and of a closed one that a LogTailer has checked, only the first batch header
//   is read.
#include "base/ids.hpp"
#include "base/result.hpp"
#include "base/text.hpp"
#include "storage/log/format.hpp"
#include "storage/log/log.hpp"
#include "storage/log/old_segments.hpp"
#include "storage/log/scan.hpp"
#include "storage/log/segments.hpp"
#include "storage/log/tailer.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::storage {

namespace {

/// The first segment of a fresh directory is smaller than the others, so that the first start is quick.
constexpr std::uint64_t kFirstSegmentBytes = 1 << 20;

LogOptions with_file_system(LogOptions options) {
    if (!options.files) options.files = &real_file_system();
    return options;
}

std::unexpected<Error> differs_from_preload(const LogOptions& options) {
    return failure(ErrorKind::kIo, options.directory.string() + ": the log has changed since the preload");
}

/// Overwrites what a torn write left after the last valid batch, and syncs the file. False: there is no space to
/// overwrite it, so nothing may be written after it.
Result<bool> erase_torn_tail(File& file, const SegmentScan& scan) {
    const auto erased = write_zeros(file, scan.end_offset, scan.end_offset + scan.leftover_bytes);
    if (!erased && erased.error().code != ErrorKind::kNoSpace) return std::unexpected(erased.error());
    ZABD_TRY(file.sync_all());
    return erased.has_value();
}

}  // namespace

/// Used for one call of open() or create().
class LogSegments::Opening {
public:
    /// All arguments must outlive it. `options.files` is not nullptr.
    Opening(const LogOptions& options, Zxid after, const std::function<void(LogRecord)>& visit, LogScan& scan);

    /// As LogSegments::open.
    Result<std::unique_ptr<LogSegments>> open();
    /// As LogSegments::create.
    Result<std::unique_ptr<LogSegments>> create(Zxid zxid);

private:
    struct Truncation {
        std::uint64_t segment;  // begins with a batch without records
        LogPosition up_to;      // the position that this batch continues
    };
    /// A torn batch at the beginning of a segment that holds no valid one.
    struct TornNext {
        std::size_t index;  // of the segment in next_
        SegmentScan scan;
    };

    [[nodiscard]] std::unexpected<Error> corruption(const std::string& what) const;

    Result<void> list_files();
    Result<void> build_first_segment();
    Result<void> find_truncations();

    Result<void> read_segments();
    Result<void> read_segment(std::uint64_t number);
    /// nullptr: the records of this segment have to be read.
    [[nodiscard]] const ClosedSegment* known_segment(std::uint64_t number, File& file) const;
    /// In place of handle_record() for all records of such a segment.
    void skip_records(Zxid before, Zxid last);
    /// Handles a segment whose first batch does not continue the previous segment.
    Result<void> continue_elsewhere(const BatchHeader& first);
    Result<void> add_segment(Segment segment, const SegmentScan& scan);

    /// Sets the position at which the log begins.
    void begin_log(const LogPosition& position);
    /// Prepares for the records of this segment.
    void begin_records(std::uint64_t number);
    void handle_record(const RecordView& record);
    /// Notes the position of the record just read, and keeps it if a later segment continues there.
    void advance_to(const LogPosition& position);
    /// The log has this position, and no later segment truncates it.
    void match_preload(const LogPosition& position);
    /// Fills in the part of `scan` that the visitor may read at its first call.
    void report_begin();

    /// Overwrites torn batches, and syncs what was read: it may have come from the page cache only.
    Result<void> repair();

    const LogOptions& options_;
    const Zxid after_;
    const std::function<void(LogRecord)>& visit_;
    LogScan& scan_;
    std::unique_ptr<LogSegments> log_;

    std::vector<std::string> names_;
    ClosedSegments old_;
    std::vector<std::uint64_t> numbers_;  // of the segments on disk, ascending
    std::vector<std::filesystem::path> unfinished_;
    std::vector<Truncation> truncations_;

    std::optional<LogPosition> begin_;       // the position that the oldest batch continues
    std::optional<LogPosition> end_;         // where the segments read so far end
    LogPosition reached_;                    // of the last record read, truncated or not
    std::map<Zxid, LogPosition> continued_;  // positions already reached at which a later segment continues
    Zxid zxid_limit_;                        // later segments truncate the current one after this zxid
    Zxid zxid_last_;                         // of the last record that is not truncated
    std::vector<Zxid> epoch_ends_;
    bool found_after_ = false;  // the log holds position `after_`
    bool before_preload_end_ = options_.preloaded != nullptr;
    bool visited_ = false;  // visit_ was called

    std::string content_;  // of the segment that is read; one buffer for all, as fresh memory costs as much as reading
    SegmentScan tail_;     // of the last segment with a valid batch
    std::vector<TornNext> torn_next_;
};

Result<std::unique_ptr<LogSegments>> LogSegments::open(const LogOptions& options, Zxid after,
                                                       const std::function<void(LogRecord)>& visit, LogScan& scan) {
    const auto with_files = with_file_system(options);
    return Opening(with_files, after, visit, scan).open();
}

Result<std::unique_ptr<LogSegments>> LogSegments::create(const LogOptions& options, Zxid zxid) {
    const auto with_files = with_file_system(options);
    const std::function<void(LogRecord)> no_visitor;
    LogScan scan;
    return Opening(with_files, {}, no_visitor, scan).create(zxid);
}

LogSegments::Opening::Opening(const LogOptions& options, Zxid after, const std::function<void(LogRecord)>& visit,
                              LogScan& scan)
    : options_(options), after_(after), visit_(visit), scan_(scan), log_(new LogSegments(options)) {}

Result<std::unique_ptr<LogSegments>> LogSegments::Opening::open() {
    ZABD_TRY(list_files());
    if (numbers_.empty()) {
        if (options_.preloaded) return differs_from_preload(options_);
        if (after_ != Zxid{}) return corruption("it has no segment, but the checkpoint is at zxid=" + hex(after_));
        ZABD_TRY(build_first_segment());
    } else {
        ZABD_TRY(find_truncations());
        ZABD_TRY(read_segments());
        ZABD_TRY(repair());
        log_->current_.file->bypass_cache();
        for (const auto& segment : log_->next_) segment.file->bypass_cache();
    }
    report_begin();
    scan_.zxid_last = log_->position_.zxid;
    scan_.torn_bytes = tail_.torn_bytes;
    return std::move(log_);
}

Result<std::unique_ptr<LogSegments>> LogSegments::Opening::create(Zxid zxid) {
    ZABD_TRY(list_files());
    if (!numbers_.empty()) return corruption("a new log was expected, but it has " + segment_name(numbers_.front()));
    ZABD_TRY(build_first_segment());
    if (zxid == Zxid{}) return std::move(log_);
    begin_log(log_origin(options_.identity, zxid));
    log_->position_ = *begin_;
    ZABD_TRY(log_->append({}));
    return std::move(log_);
}

std::unexpected<Error> LogSegments::Opening::corruption(const std::string& what) const {
    return failure(ErrorKind::kCorrupt, options_.directory.string() + ": the log is corrupt: " + what);
}

// --- before any record is read ---------------------------------------------------------------------------------------

Result<void> LogSegments::Opening::list_files() {
    names_ = ZABD_TRY(options_.files->list(options_.directory));
    for (const auto& name : names_) {
        if (const auto number = segment_number(name)) numbers_.push_back(*number);
        if (name.ends_with(kUnfinishedSuffix) && segment_number(name.substr(0, name.rfind('.'))))
            unfinished_.push_back(options_.directory / name);
    }
    for (std::size_t n = 1; n < numbers_.size(); ++n) {
        if (numbers_[n] != numbers_[n - 1] + 1)
            return corruption("segment " + segment_name(numbers_[n - 1] + 1) + " is missing");
    }
    return {};
}

Result<void> LogSegments::Opening::build_first_segment() {
    ZABD_TRY(drop_segments(*options_.files, unfinished_));
    log_->current_ = ZABD_TRY(
        build_segment(*options_.files, {.path = log_->path_of(1),
                                        .id = {options_.identity, 1},
                                        .bytes = std::min<std::uint64_t>(options_.segment_bytes, kFirstSegmentBytes),
                                        .recycled = {}}));
    log_->position_ = log_origin(options_.identity);
    return {};
}

/// Reads the first batch of every segment. Truncated records must not be passed to the visitor, so all truncations have
/// to be known before the first record is read. Also makes all reads come from the disk.
Result<void> LogSegments::Opening::find_truncations() {
    for (const auto number : numbers_) {
        const auto file = ZABD_TRY(options_.files->open(log_->path_of(number)));
        if (!options_.fetched) file->drop_cache();
        const auto head = ZABD_TRY(read_segment_head(*file));
        const auto first = decode_batch_header(head, {options_.identity, number}, kBlockBytes);
        if (first && first->without_records()) truncations_.push_back({.segment = number, .up_to = first->before});
    }
    return {};
}

// --- segments --------------------------------------------------------------------------------------------------------

Result<void> LogSegments::Opening::read_segments() {
    old_ = old_segments(options_, names_, after_);
    for (const auto& [number, segment] : old_) log_->reach_bytes_ += segment.bytes;
    if (numbers_.front() == 1) end_ = log_origin(options_.identity);
    for (const auto number : numbers_) ZABD_TRY(read_segment(number));
    if (!end_) return corruption("no segment has a valid batch");
    if (!begin_) begin_log(*end_);
    log_->position_ = *end_;
    if (end_->zxid < after_) {
        return corruption("it ends at zxid=" + hex(end_->zxid) + ", but the checkpoint is at zxid=" + hex(after_) +
                          ": the records between them are lost");
    }
    if (begin_->zxid > after_) {
        return corruption("it begins after zxid=" + hex(begin_->zxid) +
                          ", but the checkpoint is at zxid=" + hex(after_) + ": the records between them are missing");
    }
    if (!found_after_)
        return corruption("the checkpoint is at zxid=" + hex(after_) + ", but the log has no such record");
    if (before_preload_end_) return differs_from_preload(options_);
    return {};
}

Result<void> LogSegments::Opening::read_segment(std::uint64_t number) {
    const auto path = log_->path_of(number);
    auto file = ZABD_TRY(options_.files->open(path));
    const auto* known = known_segment(number, *file);
    content_ = ZABD_TRY(known ? read_segment_head(*file) : read_contents(*file, std::move(content_)));
    if (!known && number != numbers_.back() && !old_.contains(number + 1))
        if (const auto next = options_.files->open_to_read(log_->path_of(number + 1))) (*next)->read_ahead();

    const SegmentId id{options_.identity, number};
    const auto first = decode_batch_header(content_, id, kBlockBytes);
    if (first && end_ && first->before != *end_) ZABD_TRY(continue_elsewhere(*first));
    if (first && !begin_) begin_log(first->before);
    begin_records(number);
    if (known) {
        if (!first || first->before != known->scan.begin || first->before != reached_)
            return differs_from_preload(options_);
        skip_records(first->before.zxid, known->scan.end.zxid);
        file->track(kBlockBytes, std::string_view(content_).substr(kBlockBytes));
        return add_segment({.number = number, .bytes = known->bytes, .file = std::move(file)}, known->scan);
    }
    if (first && first->before.zxid <= zxid_limit_) match_preload(first->before);
    auto scan =
        scan_segment(content_, id, end_, path.string(), [&](const RecordView& record) { handle_record(record); });
    if (!scan) return std::unexpected(scan.error());
    const auto newest = scan->batches.empty() ? 0 : scan->batches.back().offset;
    file->track(newest, std::string_view(content_).substr(newest));
    return add_segment({.number = number, .bytes = content_.size(), .file = std::move(file)}, *scan);
}

/// The end of an epoch, and the position of a truncation, can only be found among the records.
const ClosedSegment* LogSegments::Opening::known_segment(std::uint64_t number, File& file) const {
    if (const auto old = old_.find(number); old != old_.end()) return &old->second;
    if (!before_preload_end_ || (!truncations_.empty() && truncations_.back().segment > number)) return nullptr;
    const auto found = options_.preloaded->closed.find(number);
    if (found == options_.preloaded->closed.end()) return nullptr;
    const auto& [bytes, scan] = found->second;
    const bool one_epoch = scan.begin && scan.begin->zxid.epoch() == scan.end.zxid.epoch();
    return one_epoch && file.size().value_or(0) == bytes ? &found->second : nullptr;
}

Result<void> LogSegments::Opening::continue_elsewhere(const BatchHeader& first) {
    if (!log_->current_.file) {
        // A log that was created at a later zxid. Anything else is reported by scan_segment().
        if (first.without_records() && first.before == log_origin(options_.identity, first.before.zxid))
            end_ = first.before;
        return {};
    }
    if (first.without_records()) {
        // The segment that held this position may be discarded already, while truncated records are still on disk. The
        // log then begins here.
        if (numbers_.front() != 1 && begin_ && first.before.zxid < begin_->zxid) begin_log(first.before);
        const auto continued = continued_.find(first.before.zxid);
        if (continued != continued_.end() && continued->second == first.before) {
            end_ = first.before;
            continued_.erase(std::next(continued), continued_.end());
            log_->set_end(first.before);
            return {};
        }
    }
    const bool missing = first.before.zxid > end_->zxid;
    return std::unexpected(
        log_corruption(log_->path_of(log_->current_.number).string(), tail_.end_offset,
                       "the next segment continues zxid=" + hex(first.before.zxid) +
                           (missing ? ", but the records up to it are missing here" : " of another history")));
}

/// The last segment with a valid batch is the current one. Segments without batches wait in next_.
Result<void> LogSegments::Opening::add_segment(Segment segment, const SegmentScan& scan) {
    const bool first = log_->current_.file == nullptr;
    if (!scan.begin && !first) {
        if (scan.torn_bytes > 0) torn_next_.push_back({log_->next_.size(), scan});
        log_->next_.push_back(std::move(segment));
        return {};
    }
    if (!first) {
        if (!log_->next_.empty()) {
            return corruption("segment " + segment_name(log_->next_.back().number) + " has no valid batch, but " +
                              segment_name(segment.number) + " has");
        }
        log_->close_current();
    }
    if (scan.begin) end_ = log_->position_ = scan.end;
    for (const auto& batch : scan.batches)
        log_->index_->add_batch(segment.number, batch.offset, batch.end, batch.before, batch.last);
    log_->current_ = std::move(segment);
    log_->offset_ = scan.end_offset;
    tail_ = scan;
    return {};
}

// --- records ---------------------------------------------------------------------------------------------------------

void LogSegments::Opening::begin_log(const LogPosition& position) {
    begin_ = position;
    found_after_ = position.zxid == after_;
    zxid_last_ = position.zxid;
    log_->index_ = std::make_unique<LogIndex>(position.zxid);
    advance_to(position);
}

void LogSegments::Opening::begin_records(std::uint64_t number) {
    zxid_limit_ = kZxidUnknown;
    for (const auto& truncation : truncations_) {
        if (truncation.segment > number) zxid_limit_ = std::min(zxid_limit_, truncation.up_to.zxid);
    }
    if (end_ || begin_) reached_ = end_ ? *end_ : *begin_;
}

void LogSegments::Opening::advance_to(const LogPosition& position) {
    reached_ = position;
    const auto continues_here = [&](const Truncation& truncation) { return truncation.up_to == position; };
    if (std::ranges::any_of(truncations_, continues_here)) continued_[position.zxid] = position;
}

/// The visitor gets no record before the log has reached the checkpoint's zxid, because it applies each record to the
/// state that the previous one left.
void LogSegments::Opening::handle_record(const RecordView& record) {
    if (!truncations_.empty() || before_preload_end_) advance_to(advanced(reached_, record));
    if (record.zxid > zxid_limit_) return;
    if (record.zxid.epoch() != zxid_last_.epoch() && zxid_last_ > begin_->zxid) epoch_ends_.push_back(zxid_last_);
    zxid_last_ = record.zxid;
    if (record.zxid == after_) found_after_ = true;
    if (before_preload_end_) return match_preload(reached_);
    if (record.zxid <= after_ || !found_after_) return;
    if (!std::exchange(visited_, true)) report_begin();
    visit_({.zxid = record.zxid, .txn = Bytes::copy_of(record.txn)});
}

void LogSegments::Opening::skip_records(Zxid before, Zxid last) {
    zxid_last_ = last;
    if (before < after_ && after_ <= last) found_after_ = true;
}

void LogSegments::Opening::match_preload(const LogPosition& position) {
    if (before_preload_end_ && position == options_.preloaded->end) before_preload_end_ = false;
}

void LogSegments::Opening::report_begin() {
    scan_.zxid_begin = log_->zxid_begin();
    scan_.epoch_ends = epoch_ends_;
}

// --- repair ----------------------------------------------------------------------------------------------------------

Result<void> LogSegments::Opening::repair() {
    const bool erased = ZABD_TRY(erase_torn_tail(*log_->current_.file, tail_));
    log_->interrupted_ = !erased;
    for (const auto& [index, scan] : torn_next_) {
        // The header of this torn batch would contradict the records that are written before it from now on.
        const auto erased_next = ZABD_TRY(erase_torn_tail(*log_->next_[index].file, scan));
        if (erased_next) continue;
        log_->next_.resize(index);  // these segments are built again when they are needed
        break;
    }
    ZABD_TRY(drop_segments(*options_.files, unfinished_));
    return options_.files->sync_directory(options_.directory);
}

}  // namespace zabd::storage
