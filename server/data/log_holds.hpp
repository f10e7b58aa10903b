// Tracks which part of the transaction log is still needed by readers on other threads. Thread-safe.
#pragma once

#include "base/ids.hpp"

#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

namespace zabd::server {

class LogHolds {
public:
    /// The log is kept after this zxid, until the hold is destroyed.
    using Hold = std::shared_ptr<std::atomic<Zxid>>;

    /// At first it holds the whole log.
    [[nodiscard]] Hold add() {
        const std::lock_guard lock(mutex_);
        return holds_.emplace_back(std::make_shared<std::atomic<Zxid>>());
    }

    [[nodiscard]] std::vector<Zxid> ascending() {
        const std::lock_guard lock(mutex_);
        std::erase_if(holds_, [](const Hold& hold) { return hold.use_count() == 1; });
        std::vector<Zxid> zxids(holds_.size());
        std::ranges::transform(holds_, zxids.begin(), [](const Hold& hold) { return hold->load(); });
        std::ranges::sort(zxids);
        return zxids;
    }

private:
    std::mutex mutex_;
    std::vector<Hold> holds_;
};

}  // namespace zabd::server
