// Owns the core and its outputs, and gives it inputs in batches. Everybody else sees the core as const.
//
// Use       The first input after clear_batch() begins a batch, and the core gets the time before it. The owner
//           executes outputs() and then calls clear_batch().
// Time      The driver measures the core's time slices (core/work.hpp), the stages of sampled writes, and the longest
//           turn.
// Threads   the core thread only.
#pragma once

#include "base/assert.hpp"
#include "base/time.hpp"
#include "core/core.hpp"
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

class CoreDriver {
public:
    /// Creates the core. A second call, after corrupt data was moved away, discards the core and its outputs.
    void open(core::Options options, core::Recovered recovered) {
        options.work_per_time_slice = kWorkPerTimeSlice;
        outputs_.clear();
        core_ = nullptr;
        core_ = std::make_shared<core::Core>(options, std::move(recovered));
    }
    /// Gives an input without the time, which would start the core: a record of the log, or state from before a hot
    /// restart. The outputs stay for the first batch.
    void restore(const core::Input& input) {
        ZABD_ASSERT(core_);
        core_->step(input, outputs_);
    }

    /// Each batch begins with the result of `use`. Empty: there are no connections.
    void follow_send_buffers(std::function<core::SendBufferUse()> use) { send_buffers_ = std::move(use); }
    [[nodiscard]] core::SendBufferUse send_buffers() const {
        return send_buffers_ ? send_buffers_() : core::SendBufferUse{};
    }

    void submit(const core::Input& input) {
        batch_open_ ? end_time_slice() : begin_batch();
        sender_ = ConnectionId::kNone;
        step_with_stages(input);
    }
    /// As submit(), but may choose the frame for a measurement.
    void submit_frame(const core::ClientFrame& frame) {
        const bool same_sender = std::exchange(sender_, frame.connection) == frame.connection;
        if (!batch_open_) {
            begin_batch();
        } else if (!same_sender || time_slice_ == core::TimeSlice::kOver) {
            end_time_slice();
        }
        if (!stages_.due()) return step_with_stages(frame);
        stages_.before_frame(outputs_);
        step(frame);
        stages_.after_frame(frame, outputs_, *core_);
    }
    /// Charges the last client of the batch. Call it before the outputs are executed.
    void end_inputs() {
        if (batch_open_) end_time_slice();
    }
    [[nodiscard]] core::Outputs& outputs() { return outputs_; }
    /// What an output sends. Valid until the next input or the end of the batch.
    [[nodiscard]] std::string_view bytes_of(const auto& output) const {
        return std::string_view(outputs_.bytes).substr(output.begin, output.size);
    }
    void clear_batch() {
        outputs_.clear();
        if (outputs_.bytes.capacity() > kBytesReservedMax) outputs_.bytes.shrink_to_fit();
        batch_open_ = false;
    }

    /// No input may follow.
    void abandon() {
        core_->abandon();
        release_free_memory();
    }
    /// Likewise, but the caller decides when the tree is freed.
    [[nodiscard]] std::shared_ptr<core::Core> retire() { return core_; }

    /// After open().
    [[nodiscard]] const core::Core& operator*() const { return *core_; }
    [[nodiscard]] const core::Core* operator->() const { return &*core_; }
    [[nodiscard]] StageSampler& stages() { return stages_; }
    [[nodiscard]] const StageSampler& stages() const { return stages_; }
    [[nodiscard]] TurnMeter& turns() { return turns_; }
    [[nodiscard]] const TurnMeter& turns() const { return turns_; }

private:
    static constexpr std::size_t kBytesReservedMax = 8 << 20;  // capacity for replies that is kept between batches
    static constexpr std::uint64_t kWorkPerTimeSlice = 1200;   // about 32 small reads between two clock reads
    /// In a longer time slice the thread may have been preempted, which is no client's fault. To find out takes a
    /// system call.
    static constexpr std::chrono::microseconds kTimeSliceTrustedMax{200};

    void begin_batch() {
        ZABD_ASSERT(core_);
        batch_open_ = true;
        stages_.on_batch_begin();
        time_slice_begin_ = std::chrono::steady_clock::now();
        turns_.on_batch_begin(time_slice_begin_);
        step(core::TimeIs{{instant_of(time_slice_begin_), wall_now()}, send_buffers()});
        if (time_slice_ == core::TimeSlice::kOver) end_time_slice();
    }
    void step_with_stages(const core::Input& input) {
        if (!stages_.measuring()) return step(input);
        stages_.before_step(input);
        step(input);
        stages_.after_step(core_->inspect().zxid_applied());
    }
    void step(const core::Input& input) {
        time_slice_ = core_->step(input, outputs_);
        while (time_slice_ == core::TimeSlice::kInterrupted) end_time_slice();
    }
    void end_time_slice() {
        const auto now = std::chrono::steady_clock::now();
        std::chrono::nanoseconds time = now - std::exchange(time_slice_begin_, now);
        if (time > kTimeSliceTrustedMax) time = std::min<std::chrono::nanoseconds>(time, turns_.used_lately());
        time_slice_ = core_->step(core::TimeSpent{time}, outputs_);
    }

    std::shared_ptr<core::Core> core_;
    core::Outputs outputs_;
    std::function<core::SendBufferUse()> send_buffers_;
    bool batch_open_ = false;  // the core has the time of this batch
    core::TimeSlice time_slice_ = core::TimeSlice::kRunning;
    std::chrono::steady_clock::time_point time_slice_begin_;
    ConnectionId sender_ = ConnectionId::kNone;  // of the last input, if that was a frame
    StageSampler stages_;
    TurnMeter turns_;
};

}  // namespace zabd::server
