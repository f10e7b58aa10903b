#include "storage/draft.hpp"

#include "base/assert.hpp"

namespace zabd::storage {

namespace {

Result<void> append_tail(LogSegments& log, FileSystem& files, std::span<const LogRecord> tail) {
    if (log.rolls_for(tail)) {
        auto plan = log.next_plan();
        plan.bytes = kBlockBytes;  // the batch extends it
        auto next = ZABD_TRY(build_segment(files, plan));
        log.adopt(std::move(next));
    }
    return log.append(tail);
}

}  // namespace

Result<void> Draft::write() {
    CheckpointSummary nothing;
    if (!checkpoint_) checkpoint_ = ZABD_TRY(generations_.open_checkpoint(number_, {}, nothing));
    return wants_write() ? write_pending() : Result<void>();
}

Result<void> Draft::write_pending() {
    while (writing_ || !pending_.empty()) {
        if (!writing_) writing_ = pending_.split();
        ZABD_TRY(checkpoint_->commit(writing_->batch()));
        writing_.reset();
    }
    return {};
}

Result<void> Draft::seal(Zxid zxid, std::span<const LogRecord> tail) {
    ZABD_TRY(write());
    ZABD_TRY(write_pending());
    const auto options = generations_.log_options(number_);
    ZABD_TRY(drop_new_log(generations_.files(), options.directory));
    auto log = ZABD_TRY(LogSegments::create(options, zxid));
    if (!tail.empty()) ZABD_TRY(append_tail(*log, generations_.files(), tail));
    ZABD_TRY(generations_.sync_names());
    log_ = std::move(log);
    return {};
}

Result<OpenGeneration> Draft::commit(Zxid zxid, std::span<const LogRecord> tail, const Switch& switch_to) {
    ZABD_ASSERT(zxid == pending_.zxid());
    if (!log_) ZABD_TRY(seal(zxid, tail));
    ZABD_TRY(switch_to(number_));
    return OpenGeneration{number_, std::move(checkpoint_), std::move(log_)};
}

}  // namespace zabd::storage
