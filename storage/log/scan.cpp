#include "storage/log/scan.hpp"

#include "base/text.hpp"

namespace zabd::storage {

namespace {

/// Offset of a batch, at or after `offset`, that was written when everything up to `zxid` was durable. Batches are
/// synced one by one, so all batches before it were durable too.
std::optional<std::uint64_t> find_later_batch(std::string_view segment, const SegmentId& id, std::uint64_t offset,
                                              Zxid zxid) {
    for (; offset < segment.size(); offset += kBlockBytes) {
        const auto header = decode_batch_header(segment, id, offset);
        if (header && header->zxid_durable >= zxid) return offset;
    }
    return std::nullopt;
}

std::string position_text(const LogPosition& position) {
    return "zxid=" + hex(position.zxid) + " chain=" + hex(position.chain);
}

class SegmentReader {
public:
    SegmentReader(std::string_view segment, const SegmentId& id, std::optional<LogPosition> before,
                  const std::string& file, const RecordVisitor& visit)
        : segment_(segment), id_(id), before_(before), file_(file), visit_(visit) {}

    Result<SegmentScan> read() {
        const auto header = decode_segment_header(segment_);
        if (!header) return corruption(0, "the segment header is invalid");
        if (header->id.log_identity != id_.log_identity) return corruption(0, "it belongs to another data directory");
        if (header->id.number != id_.number)
            return corruption(0, "its header says that it is " + segment_name(header->id.number));
        if (segment_.size() < header->bytes)
            return corruption(segment_.size(),
                              "the file ends, but was " + std::to_string(header->bytes) + " bytes long");
        if (before_) scan_.end = *before_;
        while (const auto batch = decode_batch_header(segment_, id_, scan_.end_offset)) {
            decode_batch_body(segment_, *batch, records_, broken_at_);
            if (broken_at_) break;
            ZABD_TRY(add_batch(*batch));
        }
        ZABD_TRY(check_tail(header->recycled));
        return scan_;
    }

private:
    [[nodiscard]] std::unexpected<Error> corruption(std::uint64_t offset, std::string_view what) const {
        return std::unexpected(log_corruption(file_, offset, what));
    }

    Result<void> add_batch(const BatchHeader& batch) {
        if (!scan_.begin && !before_) scan_.end = batch.before;  // nothing older is left to compare with
        if (batch.before != scan_.end) {
            return corruption(batch.offset, "a batch continues " + position_text(batch.before) +
                                                ", but the previous one ends at " + position_text(scan_.end));
        }
        if (!scan_.begin) scan_.begin = batch.before;
        for (const auto& record : records_) {
            if (!follows(scan_.end.zxid, record.zxid)) {
                return corruption(batch.offset,
                                  "zxid=" + hex(record.zxid) + " does not follow zxid=" + hex(scan_.end.zxid));
            }
            scan_.end = advanced(scan_.end, record);
            visit_(record);
        }
        scan_.end_offset = batch.end();
        scan_.batches.push_back(
            {.offset = batch.offset, .end = batch.end(), .before = batch.before.zxid, .last = scan_.end.zxid});
        return {};
    }

    /// Decides whether the bytes after the last valid batch are a torn tail or corruption.
    Result<void> check_tail(bool recycled) {
        const auto after_tail = scan_.end_offset + kBlockBytes;
        // If the first batch of the segment is the invalid one, any later batch shows that it was durable: it may have
        // truncated the log, so the zxids after it may be lower than those before it.
        const auto zxid = scan_.begin ? scan_.end.zxid : Zxid{};
        if (const auto later = find_later_batch(segment_, id_, after_tail, zxid)) {
            return corruption(broken_at_.value_or(scan_.end_offset),
                              "a batch is invalid, but the later batch at byte " + std::to_string(*later) +
                                  " shows that it was durable");
        }
        if (scan_.end_offset >= segment_.size()) return {};
        const auto last = segment_.find_last_not_of('\0');
        if (last == segment_.npos || last < scan_.end_offset) return {};
        scan_.leftover_bytes = last + 1 - scan_.end_offset;
        if (!recycled || broken_at_) scan_.torn_bytes = scan_.leftover_bytes;
        return {};
    }

    std::string_view segment_;
    SegmentId id_;
    std::optional<LogPosition> before_;
    const std::string& file_;
    const RecordVisitor& visit_;

    SegmentScan scan_;
    std::vector<RecordView> records_;
    std::optional<std::uint64_t> broken_at_;
};

}  // namespace

Result<SegmentScan> scan_segment(std::string_view segment, const SegmentId& id, std::optional<LogPosition> before,
                                 const std::string& file, const RecordVisitor& visit) {
    return SegmentReader(segment, id, before, file, visit).read();
}

Error log_corruption(const std::string& file, std::uint64_t offset, std::string_view what) {
    return {ErrorKind::kCorrupt, file + ": corrupt at byte " + std::to_string(offset) + ": " + std::string(what)};
}

}  // namespace zabd::storage
