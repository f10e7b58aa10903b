// Opens the log at a start: reads all segments, passes their records on, and repairs the tail.
//
// Contract   Everything is read and checked before anything on disk is changed. Corruption gives an error and changes
//            nothing.
// Torn tail  The bytes of a batch that a crash interrupted are overwritten with zeros. Where overwriting finds no
//            space, the log continues in another segment.
// Truncation A segment that begins with a batch without records truncates earlier segments: their records after the
//            position that this batch names are not passed on.
// Preload    Of a closed segment that a LogTailer has checked, only the first batch header is read again.
// Threads    the caller's; nothing else uses the log yet.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "storage/log/format.hpp"
#include "storage/log/log.hpp"
#include "storage/log/scan.hpp"
#include "storage/log/segments.hpp"
#include "storage/log/tailer.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::storage {

/// Used for one call of open() or create().
class LogSegments::Opening {
public:
    /// All arguments must outlive it. `options.files` is not nullptr.
    Opening(const LogOptions& options, Zxid after, const std::function<void(LogRecord)>& visit, LogScan& scan);

    /// As Log::open.
    Result<std::unique_ptr<LogSegments>> open();
    /// As Log::create.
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
    [[nodiscard]] const LogPrefix::Segment* preloaded_segment(std::uint64_t number, File& file) const;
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
    void reach(const LogPosition& position);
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

}  // namespace zabd::storage
