#include "storage/log/salvage.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace zabd::storage {

Result<SalvagedLog> SalvagedLog::read(FileSystem& files, const std::filesystem::path& directory,
                                      const std::vector<std::string>& names, std::optional<std::uint64_t> identity) {
    SalvagedLog log(files, directory);
    log.identity_ = identity;
    std::uint64_t former = 0;
    std::optional<std::pair<std::uint64_t, std::uint64_t>> bad_block;  // the last one: its segment and offset
    for (const auto& name : names) {
        const auto number = segment_number(name);
        if (!number) continue;
        const auto content = ZABD_TRY(log.content_of(*number));
        log.add_segment(*number, content.bytes, *number == former + 1);
        if (content.last_bad_block) bad_block = std::pair(*number, *content.last_bad_block);
        former = *number;
    }
    // Unless a later batch follows, it may hide acknowledged records, and would look like a torn tail.
    const auto last_batch = log.batches_.empty() ? BatchHeader{} : log.batches_.back().header;
    if (bad_block >= std::pair(last_batch.segment.number, last_batch.offset)) log.has_intact_end_ = false;
    if (!log.batches_.empty() && !log.batches_.back().intact && log.has_intact_end_) {
        auto& torn = log.batches_.back();
        torn.last = torn.header.before.zxid;  // which it proves to be durable
    }
    log.apply_truncations();
    return log;
}

Result<SalvagedLog::Content> SalvagedLog::content_of(std::uint64_t segment) const {
    const auto file = ZABD_TRY(files_->open_to_read(directory_ / segment_name(segment)));
    if (auto whole = read_contents(*file)) return Content{std::move(*whole)};
    const auto size = ZABD_TRY(file->size());
    Content content{std::string(size, '\xff')};
    for (std::uint64_t at = 0; at < size; at += kBlockBytes) {
        const auto read = file->read_at(at, std::span(content.bytes).subspan(at, std::min(kBlockBytes, size - at)));
        if (!read && !is_damage(read.error())) return std::unexpected(read.error());
        if (!read) content.last_bad_block = at;
    }
    return content;
}

void SalvagedLog::add_segment(std::uint64_t number, std::string_view content, bool follows_former) {
    const auto header = decode_segment_header(content);
    if (header && !identity_) identity_ = header->id.log_identity;
    const SegmentId id{identity_.value_or(0), number};
    const auto batches_before = batches_.size();
    std::vector<RecordView> records;
    std::uint64_t end = kBlockBytes;
    lacks_file_ = lacks_file_ || !follows_former;
    for (auto at = end; at < content.size(); at = std::max(at + kBlockBytes, end)) {
        const auto batch = decode_batch_header(content, id, at);
        if (!batch) continue;
        std::optional<std::uint64_t> broken_at;
        decode_batch_body(content, *batch, records, broken_at);
        const bool follows_damage = at == end && batches_.size() != batches_before && !batches_.back().intact;
        if (std::exchange(lacks_file_, false) || follows_damage) damaged_until_ = batch->before.zxid;
        batches_.push_back({*batch, records.empty() ? batch->before.zxid : records.back().zxid, !broken_at});
        end = batch->end();
    }
    const bool has_batch = batches_.size() != batches_before;
    const bool is_ours = header ? header->id == id : has_batch || number != 1;
    const bool uncut = (header && content.size() >= header->bytes) || end + kBlockBytes <= content.size();
    lacks_file_ = lacks_file_ || !is_ours || !uncut;
    has_intact_end_ = is_ours && uncut && (has_batch || number == 1 || (follows_former && has_intact_end_));
}

/// No record counts beyond the position that a later batch continues.
void SalvagedLog::apply_truncations() {
    if (!batches_.empty()) last_ = batches_.back().last;
    auto limit = kZxidUnknown;
    for (auto batch = batches_.rbegin(); batch != batches_.rend(); ++batch) {
        batch->last = std::min(batch->last, limit);
        limit = std::min(limit, batch->header.before.zxid);
    }
    std::erase_if(batches_, [](const Batch& batch) { return batch.last <= batch.header.before.zxid; });
}

Zxid SalvagedLog::intact_until(Zxid after) const {
    for (const auto& batch : batches_) {
        if (batch.header.before.zxid > after) break;
        after = std::max(after, batch.last);
    }
    return after;
}

Result<void> SalvagedLog::replay(Zxid after, const std::function<Result<void>(const RecordView&)>& visit) const {
    const auto end = intact_until(after);
    Result<Content> content;
    std::uint64_t segment = 0;
    std::vector<RecordView> records;
    for (const auto& [header, last, intact] : batches_) {
        if (last <= after || last > end) continue;
        if (std::exchange(segment, header.segment.number) != header.segment.number) content = content_of(segment);
        if (!content) return std::unexpected(content.error());
        std::optional<std::uint64_t> broken_at;
        if (decode_batch_header(content->bytes, header.segment, header.offset))
            decode_batch_body(content->bytes, header, records, broken_at);
        for (const auto& record : records) {
            if (record.zxid > last || !follows(after, record.zxid)) continue;
            ZABD_TRY(visit(record));
            after = record.zxid;
        }
    }
    if (after == end) return {};
    return failure(ErrorKind::kCorrupt, directory_.string() + ": the log does not continue the checkpoint");
}

}  // namespace zabd::storage
