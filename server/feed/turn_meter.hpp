// Measures the longest CPU time that the core thread has spent between two batches of the core: the longest that one
// piece of work has kept clients and the other members waiting, whatever else the machine did.
//
// Bounds    The thread's clock needs a system call, so it is read once a millisecond at most. The result may be too
//           high by as much.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <optional>
#include <utility>

namespace zabd::server {

class TurnMeter {
public:
    /// On the core thread.
    void on_batch_begin(std::chrono::steady_clock::time_point now) {
        if (now - read_at_ < std::chrono::milliseconds{1}) return;
        read_at_ = now;
        const auto used_us = last_reading_us_ = read_us();
        if (const auto before = std::exchange(used_us_, used_us))
            longest_us_ = std::max(longest_us_, used_us - *before);
    }
    /// CPU time since the last call, or since about the start of the batch if that is later.
    [[nodiscard]] std::chrono::microseconds used_lately() {
        const auto before = std::exchange(last_reading_us_, read_us());
        return std::chrono::microseconds(last_reading_us_ - before);
    }
    [[nodiscard]] std::uint64_t longest_us() const { return longest_us_; }
    void reset() { longest_us_ = 0; }

private:
    static std::uint64_t read_us() {
        timespec used{};
        ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
        return static_cast<std::uint64_t>(used.tv_sec * 1'000'000 + used.tv_nsec / 1000);
    }

    std::uint64_t last_reading_us_ = 0;
    std::chrono::steady_clock::time_point read_at_{};
    std::optional<std::uint64_t> used_us_;
    std::uint64_t longest_us_ = 0;
};

}  // namespace zabd::server
