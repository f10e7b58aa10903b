#include "storage/log/tailer.hpp"

#include "base/text.hpp"
#include "storage/disk/file.hpp"

#include <algorithm>

namespace zabd::storage {

Result<bool> LogTailer::read_segment(const std::function<void(LogRecord)>& visit) {
    const auto names = ZABD_TRY(options_.files->list(options_.directory));
    if (number_ == 0) old_ = old_segments(options_, names, after_);
    const auto name = std::ranges::find_if(names, [&](const auto& one) {
        const auto number = segment_number(one);
        return number >= number_ && !old_.contains(*number);
    });
    if (name != names.end()) number_ = segment_number(*name).value_or(number_);
    const SegmentId id{options_.identity, number_}, next{options_.identity, number_ + 1};
    // Asked first, because a segment is only complete if the next one had begun before it was read.
    const bool closed = decode_batch_header(content_of(next.number, 2 * kBlockBytes), next, kBlockBytes).has_value();

    const auto content = content_of(id.number, UINT64_MAX);
    const auto first = decode_batch_header(content, id, kBlockBytes);
    if (!first && name != names.end() && !prefix_.end) {  // it was removed meanwhile
        ++number_;
        return true;
    }

    auto& end = prefix_.end;
    auto position = first ? first->before : LogPosition{};
    if (first && !end && position.zxid == after_) end = position;
    auto scan = scan_segment(content, id, std::nullopt, segment_name(id.number), [&](const RecordView& record) {
        const bool continues = position == end;
        position = advanced(position, record);
        if (continues) visit({.zxid = record.zxid, .txn = Bytes::copy_of(record.txn)});
        if (continues || (!end && position.zxid == after_)) end = position;
    });
    if (end ? position != end : !closed) {
        return failure(ErrorKind::kIo, options_.directory.string() +
                                           ": the log does not continue after zxid=" + hex(end ? end->zxid : after_));
    }
    if (!closed) return false;
    if (scan) prefix_.closed[number_] = {.bytes = content.size(), .scan = std::move(*scan)};
    ++number_;
    return true;
}

std::string_view LogTailer::content_of(std::uint64_t number, std::uint64_t bytes_max) {
    const auto file = options_.files->open_to_read(options_.directory / segment_name(number));
    if (!file) return {};
    (*file)->drop_cache();  // the writer bypasses it
    const auto bytes = std::min((*file)->size().value_or(0), bytes_max);
    if (buffer_.size() < bytes) buffer_.resize(bytes);
    return {buffer_.data(), (*file)->read_at(0, {buffer_.data(), bytes}).value_or(0)};
}

}  // namespace zabd::storage
