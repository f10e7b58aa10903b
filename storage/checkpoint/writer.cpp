#include "storage/checkpoint/writer.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <utility>

namespace zabd::storage {

namespace {

constexpr std::uint64_t kDirtyPageBytesMax = 4 << 20;  // of a slice (lmdb_store.cpp)

}  // namespace

CheckpointWriter::CheckpointWriter(const CheckpointTriggers& triggers, CheckpointStore& store, Zxid zxid)
    : triggers_(triggers), store_(store), pending_(zxid), progress_{.zxid_durable = zxid} {}

void CheckpointWriter::add(StateImages images, Instant now) {
    if (!corruption_.empty()) return;
    if (pending_.empty()) oldest_ = now;
    newest_ = now;
    pending_.add(std::move(images));
    progress_.behind = behind();
}

PendingImages CheckpointWriter::exchange(PendingImages images, Instant now) {
    std::swap(pending_, images);
    oldest_ = newest_ = now;
    progress_.behind = behind();
    return images;
}

bool CheckpointWriter::can_postpone() const {
    return !writing_ && corruption_.empty() && bytes() <= std::min(memory_bytes_ / 4 * 3, levels().pressure.usual);
}

std::optional<Instant> CheckpointWriter::due() const {
    if (retry_at_) return retry_at_;
    if (pending_.empty()) return std::nullopt;
    return triggered() ? oldest_ : std::min(oldest_ + triggers_.age, newest_ + triggers_.quiet);
}

bool CheckpointWriter::triggered() const {
    return (triggers_.transactions != 0 && pending_.transactions() >= triggers_.transactions) ||
           pending_.log_bytes() >= triggers_.log_bytes || pending_.bytes() >= batch_bytes_;
}

std::uint64_t CheckpointWriter::bytes() const { return pending_.bytes() + bytes_writing(); }

/// A larger batch would cost the disk less, and a restart after a crash more.
void CheckpointWriter::resize(const Sizes& sizes) {
    const auto wanted = sizes.stored_bytes / 9 * 2;
    const auto reserved = triggers_.bytes_reserved();
    memory_bytes_ =
        std::clamp(wanted / 2 * 5, reserved, reserved + std::min(triggers_.bytes_borrowed, sizes.spare_bytes));
    batch_bytes_ = std::max(triggers_.bytes, memory_bytes_ > reserved ? std::min(wanted, memory_bytes_ / 5 * 3) : 0);
    progress_.behind = behind();
}

void CheckpointWriter::note_written(double share) {
    if (!progress_.out_of_space) share_written_ = share;
    progress_.behind = behind();
}

/// Of the memory that the batch leaves, 40% are there from its start, and the rest comes with its progress.
CheckpointLevels CheckpointWriter::levels() const {
    const auto limit = memory_bytes_ - std::min(kDirtyPageBytesMax, memory_bytes_ / 8);
    const bool begins = !writing_ && triggered();
    const auto taken = std::min(begins ? pending_.bytes() : bytes_writing(), limit);
    const auto share = begins ? 0 : share_written_;
    const auto level = [&](double at_start) {
        return taken + static_cast<std::uint64_t>(static_cast<double>(limit - taken) * (at_start + 0.6 * share));
    };
    return {.pressure = {.usual = level(0.1), .full = level(0.35)}, .behind = level(0.4)};
}

double CheckpointWriter::urgency() const {
    const auto usual = levels().pressure.usual;
    const auto enough = std::min(batch_bytes_, usual - std::min(usual, bytes_writing()));
    return enough == 0 ? 1 : static_cast<double>(pending_.bytes()) / static_cast<double>(enough);
}

Result<void> CheckpointWriter::write(Instant now) {
    if (!writing_ && pending_.empty()) return {};
    if (!writing_) writing_ = pending_.split();
    ZABD_ASSERT(writing_->zxid() >= progress_.zxid_durable);
    ZABD_ASSERT(writing_->zxid() <= pending_.zxid());
    const auto batch = writing_->batch();
    note_written(0);
    const auto committed = store_.commit(batch);
    share_written_ = 1;
    if (!committed && committed.error().code == ErrorKind::kCorrupt) {
        corruption_ = committed.error().where;
        pending_ = PendingImages(progress_.zxid_durable);
        writing_.reset();
        retry_at_.reset();
        progress_ = {.zxid_durable = progress_.zxid_durable};
        return {};
    }
    if (!committed && committed.error().code != ErrorKind::kNoSpace) return committed;
    progress_.out_of_space = !committed;
    if (committed) {
        progress_.zxid_durable = writing_->zxid();
        writing_.reset();
        retry_at_.reset();
    } else {
        retry_at_ = now + triggers_.retry;
    }
    progress_.behind = behind();
    return {};
}

}  // namespace zabd::storage
