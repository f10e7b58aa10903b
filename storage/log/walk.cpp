#include "storage/log/walk.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::storage {

namespace {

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
            const auto read = file_.read_at(offset, content_);
            if (!read) return std::unexpected(read.error());
            content_.resize(*read);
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
    Walk(const LogFiles& log, const PositionVisitor& visit) : log_(log), visit_(visit) {}

    Result<void> walk_segment(const LogIndex::Extent& extent) {
        path_ = log_.directory / segment_name(extent.segment);
        const auto file = log_.files.open_to_read(path_);
        if (!file) return std::unexpected(file.error());
        Window window(**file, extent.end);
        for (auto offset = extent.begin; continuing_ && offset < extent.end;) {
            const auto end = read_batch(window, extent, offset);
            if (!end) return std::unexpected(end.error());
            offset = *end;
        }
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

    const LogFiles& log_;
    const PositionVisitor& visit_;
    std::filesystem::path path_;
    std::optional<LogPosition> position_;
    std::vector<RecordView> records_;
    bool continuing_ = true;
};

}  // namespace

Result<void> walk_log(const LogFiles& log, std::span<const LogIndex::Extent> extents, const PositionVisitor& visit) {
    Walk walk(log, visit);
    for (const auto& extent : extents) {
        if (!walk.continuing()) break;
        if (auto walked = walk.walk_segment(extent); !walked) return walked;
    }
    return {};
}

}  // namespace zabd::storage
