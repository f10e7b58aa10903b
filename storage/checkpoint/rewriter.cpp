#include "storage/checkpoint/rewriter.hpp"

#include "storage/checkpoint/spare_directory.hpp"
#include "storage/disk/file.hpp"

#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>

namespace zabd::storage {

Rewriter::Rewriter(const RewriteOptions& options, LmdbStore& store, const StableOptions& stable)
    : options_(options),
      store_(store),
      policy_(options),
      stable_(stable),
      must_remove_spare_(has_spare(store.directory())) {}

Result<void> Rewriter::commit(const CheckpointBatch& batch) {
    auto committed = store_.commit(batch);
    if (committed) {
        batch_bytes_ = std::max(batch_bytes_, store_.last_batch_bytes());
        if (copy_) copy_->note_batch(batch);
        return committed;
    }
    corrupt_ = corrupt_ || committed.error().code == ErrorKind::kCorrupt;
    if (copy_) abandon(committed.error(), last_step_);
    return committed;
}

Result<Rewriter::Next> Rewriter::step(Instant now) {
    last_step_ = now;
    if (batch_bytes_ != 0) policy_.note_batch(std::exchange(batch_bytes_, 0), now);
    if (auto synced = store_.sync_exchange(); !synced) {
        if (synced.error().code == ErrorKind::kNoSpace) return Next::kInASecond;
        return std::unexpected(synced.error());
    }
    stable_.update(store_.meta(), now);
    if (copy_) {
        if (auto copied = copy_slice(now); !copied) abandon(copied.error(), now);
        return Next::kAfterPause;
    }
    return must_remove_spare_ ? remove_slice() : begin_if_due(now);
}

Rewriter::Next Rewriter::begin_if_due(Instant now) {
    const auto next = corrupt_ ? Next::kAfterBatch : begin_compaction_if_due(now);
    if (next == Next::kAfterPause) return next;
    if (!corrupt_ && store_.settled() && stable_.renew_if_due(store_.meta(), now)) {
        if (auto begun = begin_stable(); !begun) abandon(begun.error(), now);
        return Next::kAfterPause;
    }
    return stable_.waits() ? Next::kInASecond : next;
}

Rewriter::Next Rewriter::begin_compaction_if_due(Instant now) {
    const auto sizes = store_.sizes();
    if (!policy_.due(sizes, now) || !store_.settled())
        return policy_.may_become_due(sizes) ? Next::kInASecond : Next::kAfterBatch;
    // The check is cheap, so low disk space causes no backoff: the rewrite begins as soon as there is space.
    if (const auto space_checked = check_free_space(sizes.dense_bytes + sizes.dense_bytes / 4); !space_checked) {
        stats_.last_error = space_checked.error().where;
        return Next::kInASecond;
    }
    if (auto begun = begin(now); !begun) abandon(begun.error(), now);
    return Next::kAfterPause;
}

Result<void> Rewriter::begin_stable() {
    for_stable_ = true;
    ZABD_TRY(real_file_system().make_directory(spare_of(store_.directory())));
    copy_ = ZABD_TRY(LmdbCopy::open(spare_of(store_.directory())));
    return {};
}

Result<void> Rewriter::begin(Instant now) {
    for_stable_ = false;
    ZABD_TRY(make_spare(store_.directory()));
    copy_ = ZABD_TRY(LmdbCopy::open(spare_of(store_.directory())));
    began_ = now;
    return {};
}

Result<void> Rewriter::copy_slice(Instant now) {
    ZABD_TRY(check_free_space(0));
    const auto complete = ZABD_TRY(copy_->copy_slice(store_.environment()));
    return complete ? finish(now) : Result<void>{};
}

Result<void> Rewriter::finish(Instant now) {
    auto environment = ZABD_TRY(std::move(*copy_).finish(store_.meta()));
    if (for_stable_) {
        environment.reset();
        copy_.reset();
        must_remove_spare_ = true;
        return stable_.replace(spare_of(store_.directory()), store_.meta().zxid, now);
    }
    const auto before = store_.sizes();
    ZABD_TRY(store_.exchange_with(std::move(environment)));
    copy_.reset();
    must_remove_spare_ = true;
    policy_.note_rewrite(before, now);
    stats_ = {.count = stats_.count + 1,
              .bytes_before = before.file_bytes,
              .bytes_after = store_.size_bytes(),
              .took = now - began_};
    return {};
}

Rewriter::Next Rewriter::remove_slice() {
    const auto removal = remove_slice_of_spare(store_.directory());
    if (!removal) stats_.last_error = removal.error().where;
    if (!removal || *removal == SpareRemoval::kInUse) return Next::kInASecond;
    must_remove_spare_ = *removal != SpareRemoval::kDone;
    return Next::kAfterPause;
}

Result<void> Rewriter::check_free_space(std::uint64_t bytes) const {
    std::error_code error;
    const auto space = std::filesystem::space(store_.directory(), error);
    if (error) return std::unexpected(system_error(error.value(), store_.directory(), "find the free space"));
    const auto wanted = bytes + options_.reserve_bytes + store_.growth_bytes();
    if (space.available >= wanted) return {};
    return failure(ErrorKind::kNoSpace, store_.directory().string() + ": a copy needs " + std::to_string(wanted) +
                                            " free bytes, and the disk has " + std::to_string(space.available));
}

void Rewriter::abandon(const Error& reason, Instant now) {
    copy_.reset();
    must_remove_spare_ = true;
    corrupt_ = corrupt_ || reason.code == ErrorKind::kCorrupt;
    if (for_stable_) return stable_.note_failure(reason, now);
    stats_.last_error = reason.where;
    policy_.note_failure(now);
}

}  // namespace zabd::storage
