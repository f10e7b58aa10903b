#include "storage/log/old_segments.hpp"

#include "storage/log/format.hpp"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

namespace zabd::storage {
namespace {

struct SegmentHead {
    std::uint64_t bytes = 0;
    BatchHeader first;
};

/// nullopt: the segment has no batch, or something is wrong with it.
std::optional<SegmentHead> head_of(const LogOptions& options, std::uint64_t number) {
    const SegmentId id{options.identity, number};
    const auto file = options.files->open_to_read(options.directory / segment_name(number));
    if (!file) return std::nullopt;
    const auto content = read_segment_head(**file).value_or("");
    const auto header = decode_segment_header(content);
    const auto first = decode_batch_header(content, id, kBlockBytes);
    const auto bytes = (*file)->size().value_or(0);
    if (!header || header->id != id || !first || bytes < std::max(header->bytes, first->end())) return std::nullopt;
    return SegmentHead{bytes, *first};
}

}  // namespace

Result<std::string> read_segment_head(File& file) {
    std::string head(kBlockBytes + kBatchHeaderBytes, '\0');
    const auto size = ZABD_TRY(file.read_at(0, head));
    head.resize(size);
    return head;
}

ClosedSegments old_segments(const LogOptions& options, std::span<const std::string> names, Zxid checkpointed) {
    ClosedSegments old;
    if (names.size() * options.segment_bytes <= options.checked_bytes) return old;
    std::uint64_t checked_bytes = 0;
    Zxid truncated_to = kZxidUnknown;  // by a later segment
    std::optional<SegmentHead> later;
    for (const auto& name : names | std::views::reverse) {
        const auto number = segment_number(name).value_or(0);
        if (number <= 1) continue;  // the first one is small, and the start compares it with the log's origin
        const auto head = head_of(options, number);
        const auto next = std::exchange(later, head);
        if (next && next->first.without_records()) truncated_to = std::min(truncated_to, next->first.before.zxid);
        if (!head || !next || next->first.segment.number != number + 1) continue;
        const auto begin = head->first.before, end = next->first.before;
        if (end.zxid > checkpointed) continue;
        if (checked_bytes == 0 || checked_bytes < options.checked_bytes) {
            checked_bytes += head->bytes;
        } else if (begin.zxid < end.zxid && end.zxid < truncated_to && begin.zxid.epoch() == end.zxid.epoch()) {
            const BatchPlace all{.offset = kBlockBytes, .end = head->bytes, .before = begin.zxid, .last = end.zxid};
            old[number] = {head->bytes, {.begin = begin, .end = end, .end_offset = head->bytes, .batches = {all}}};
        }
    }
    return old;
}

}  // namespace zabd::storage
