// A core::Driver with the clocks of this machine. It also measures the stages of sampled writes, and the longest turn.
//
// Threads   the core thread only.
#pragma once

#include "base/time.hpp"
#include "core/driver.hpp"
#include "server/feed/stage_sampler.hpp"
#include "server/feed/turn_meter.hpp"
#include "server/system/allocator.hpp"
#include "server/system/process.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

namespace zabd::server {

class CoreDriver final : private core::Driver::Host {
public:
    /// Creates the core. A second call, after corrupt data was moved away, discards the core and its outputs.
    void open(core::Options options, core::Recovered recovered) {
        options.work_per_time_slice = kWorkPerTimeSlice;
        driver_ = nullptr;
        driver_ = std::make_shared<core::Driver>(options, std::move(recovered), static_cast<Host&>(*this));
    }
    /// Each batch begins with the result of `use`. Empty: there are no connections.
    void follow_send_buffers(std::function<core::SendBufferUse()> use) { send_buffers_ = std::move(use); }
    [[nodiscard]] core::SendBufferUse send_buffers() const override {
        return send_buffers_ ? send_buffers_() : core::SendBufferUse{};
    }

    void submit(const core::Input& input) {
        driver_->begin_batch();
        if (!stages_.measuring()) return driver_->step(input);
        stages_.before_step(input);
        driver_->step(input);
        stages_.after_step(driver_->core().inspect().zxid_applied());
    }
    /// As submit(), but may choose the frame for a measurement.
    void submit_frame(const core::ClientFrame& frame) {
        driver_->begin_batch();
        if (!stages_.due()) return submit(frame);
        stages_.before_frame(driver_->outputs());
        driver_->step(frame);
        stages_.after_frame(frame, driver_->outputs(), driver_->core());
    }

    // As in core::Driver.
    void restore(const core::Input& input) { driver_->restore(input); }
    [[nodiscard]] core::Outputs& ready() { return driver_->ready(); }
    void advance() { driver_->advance(); }
    [[nodiscard]] core::Outputs& outputs() { return driver_->outputs(); }
    [[nodiscard]] std::string_view bytes_of(const auto& output) const { return driver_->bytes_of(output); }
    void abandon() {
        driver_->abandon();
        release_free_memory();
    }
    /// For a caller that decides later when to abandon() it.
    [[nodiscard]] std::shared_ptr<core::Driver> retire() { return driver_; }

    /// After open().
    [[nodiscard]] const core::Core& operator*() const { return driver_->core(); }
    [[nodiscard]] const core::Core* operator->() const { return &driver_->core(); }
    [[nodiscard]] StageSampler& stages() { return stages_; }
    [[nodiscard]] const StageSampler& stages() const { return stages_; }
    [[nodiscard]] TurnMeter& turns() { return turns_; }
    [[nodiscard]] const TurnMeter& turns() const { return turns_; }

private:
    static constexpr std::uint64_t kWorkPerTimeSlice = 1200;  // about 32 small reads between two clock reads
    /// In a longer time slice the thread may have been preempted, which is no client's fault. To find out takes a
    /// system call.
    static constexpr std::chrono::microseconds kTimeSliceTrustedMax{200};

    Now begin_batch() override {
        stages_.on_batch_begin();
        time_slice_begin_ = std::chrono::steady_clock::now();
        turns_.on_batch_begin(time_slice_begin_);
        return {instant_of(time_slice_begin_), wall_now()};
    }
    std::chrono::nanoseconds end_time_slice() override {
        const auto now = std::chrono::steady_clock::now();
        const std::chrono::nanoseconds time = now - std::exchange(time_slice_begin_, now);
        return time > kTimeSliceTrustedMax ? std::min<std::chrono::nanoseconds>(time, turns_.used_lately()) : time;
    }

    std::shared_ptr<core::Driver> driver_;
    std::function<core::SendBufferUse()> send_buffers_;
    std::chrono::steady_clock::time_point time_slice_begin_;
    StageSampler stages_;
    TurnMeter turns_;
};

}  // namespace zabd::server
