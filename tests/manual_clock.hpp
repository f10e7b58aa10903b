// The host of a core::Driver whose time passes only when a test says so.
#pragma once

#include "core/driver.hpp"

namespace zabd {

class ManualClock final : public core::Driver::Host {
public:
    ManualClock() = default;
    explicit ManualClock(Now now) : now_(now) {}

    /// The core learns of it with its next batch.
    void pass(Millis time) {
        now_.monotonic += time;
        now_.wall = WallTime{static_cast<std::int64_t>(now_.wall) + time.count()};
    }
    [[nodiscard]] Now now() const { return now_; }

    Now begin_batch() override { return now_; }
    std::chrono::nanoseconds end_time_slice() override { return {}; }
    [[nodiscard]] core::SendBufferUse send_buffers() const override { return {}; }

private:
    Now now_{Instant(Millis(1'000'000)), WallTime{1'700'000'000'000}};
};

}  // namespace zabd
