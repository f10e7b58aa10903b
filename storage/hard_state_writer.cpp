#include "storage/hard_state_writer.hpp"

#include "base/assert.hpp"

#include <utility>

namespace zabd::storage {

HardStateWriter::~HardStateWriter() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    wake_.notify_one();
    if (thread_.joinable()) thread_.join();
}

void HardStateWriter::update(Change change, std::function<void()> saved) {
    {
        const std::lock_guard lock(mutex_);
        ZABD_ASSERT(!stopping_);
        queue_.push_back({std::move(change), std::move(saved)});
        if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
    }
    wake_.notify_one();
}

std::optional<Error> HardStateWriter::disk_full_error() const {
    const std::lock_guard lock(mutex_);
    return disk_full_error_;
}

void HardStateWriter::run() {
    std::unique_lock lock(mutex_);
    for (;;) {
        wake_.wait(lock, [this] { return stopping_ || !queue_.empty(); });
        if (queue_.empty()) return;
        const auto updates = std::exchange(queue_, {});
        lock.unlock();
        for (const auto& update : updates) {
            auto state = file_->current();
            update.change(state);
            if (!save(state)) return;
            update.saved();
        }
        lock.lock();
    }
}

bool HardStateWriter::save(const StoredHardState& state) {
    for (;;) {
        const auto saved = file_->save(state);
        if (!saved && saved.error().code != ErrorKind::kNoSpace) stop_after_disk_error("hard state", saved.error());
        std::unique_lock lock(mutex_);
        disk_full_error_ = saved ? std::nullopt : std::optional(saved.error());
        if (saved) return true;
        if (wake_.wait_for(lock, kRetrySpace, [this] { return stopping_; })) return false;
    }
}

}  // namespace zabd::storage
