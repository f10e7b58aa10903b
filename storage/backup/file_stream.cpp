#include "storage/backup/file_stream.hpp"

#include "base/text.hpp"
#include "wire/jute.hpp"

#include <algorithm>
#include <utility>

namespace zabd::backup {

Result<FileStream> FileStream::base(Source& source, Purpose purpose) {
    const auto state = [&]() -> Result<SourceState> {
        auto applied = source.applied();
        if (!applied || applied->serving) return applied;
        if (purpose == Purpose::kArchive) return Source::not_serving();
        if (purpose == Purpose::kBackup)
            return failure(ErrorKind::kInUse,
                           Source::not_serving().error().where + ". zabctl backup --stale takes them anyway");
        if (applied->confirmed) return applied;
        return failure(ErrorKind::kInUse, "this server has no complete state: ask another member, or use zabd recover");
    };
    source.keep_log_after({});
    ZABD_TRY(state());
    auto checkpoint = ZABD_TRY(source.checkpoint());
    const auto present = ZABD_TRY(state());  // after the checkpoint, so that it is not older
    FileStream stream(source, present.header(Kind::kBase, {.zxid = checkpoint->zxid()}));
    stream.header_.of_archive = purpose == Purpose::kArchive;
    stream.header_.stale = !present.serving;
    if (!present.serving) stream.header_.to.zxid = std::max(present.point.zxid, present.log_end);
    stream.paced_ = true;
    stream.checkpoint_ = std::move(checkpoint);
    return stream;
}

Result<std::string> FileStream::next() {
    if (!std::exchange(begun_, true)) return encoder_.begin(header_);
    if (!checkpoint_ && sent_ == header_.to.zxid)
        return std::exchange(ended_, true) ? std::string() : encoder_.frame(Frame::kEnd, {});
    auto piece = checkpoint_ ? next_state() : next_transactions();
    if (!piece || !paced_) return piece;
    ZABD_TRY(source_->pace(piece->size()));
    return piece;
}

Result<std::string> FileStream::next_state() {
    std::string bytes;
    const auto more = ZABD_TRY(checkpoint_->next(bytes, kPieceBytes));
    if (!more) checkpoint_.reset();
    return encoder_.frame(Frame::kState, bytes);
}

Result<std::string> FileStream::next_transactions() {
    const auto records = ZABD_TRY(source_->read_log(sent_));
    std::string bytes;
    for (const auto& record : records) {
        if (record.zxid > header_.to.zxid) break;
        wire::Encoder(bytes).put_counted(record.txn.view());
        sent_ = record.zxid;
    }
    if (bytes.empty()) return failure(ErrorKind::kCorrupt, "the log does not lead to " + hex(header_.to.zxid));
    return encoder_.frame(Frame::kTransactions, bytes);
}

}  // namespace zabd::backup
