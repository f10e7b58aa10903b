// Owns the core and its outputs, and gives it inputs in batches. Everybody else sees the core as const.
//
// Batches   The first input after end_batch() begins a batch, and the core gets the time before it. The owner carries
//           out outputs() and then calls end_batch().
// Measures  the stages of sampled writes, and the longest turn.
// Threads   the io thread only.
#pragma once

#include "base/assert.hpp"
#include "base/time.hpp"
#include "core/core.hpp"
#include "server/monitor/stage_sampler.hpp"
#include "server/monitor/turn_meter.hpp"
#include "server/process.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

namespace zabd::server {

class CoreDriver {
public:
    /// Creates the core. A second call, after damaged data were moved away, discards the core and its outputs.
    void open(const core::Options& options, core::Recovered recovered) {
        outputs_.clear();
        core_.emplace(options, std::move(recovered));
    }
    /// Gives an input without the time, which would start the core: a record of the log, or what a predecessor has
    /// handed over. The outputs stay for the first batch.
    void restore(const core::Input& input) {
        ZABD_ASSERT(core_);
        core_->step(input, outputs_);
    }

    void give(const core::Input& input) {
        begin_batch();
        if (stages_.measuring()) {
            stages_.before_step(input);
            core_->step(input, outputs_);
            stages_.after_step(core_->zxid_applied());
        } else {
            core_->step(input, outputs_);
        }
    }
    /// As give(), but may choose the frame for a measurement.
    void give_frame(const core::ClientFrame& frame) {
        begin_batch();
        if (!stages_.due()) return give(frame);
        stages_.before_frame(outputs_);
        core_->step(frame, outputs_);
        stages_.after_frame(frame, outputs_, *core_);
    }
    [[nodiscard]] core::Outputs& outputs() { return outputs_; }
    /// What an output sends. Valid until the next input or the end of the batch.
    [[nodiscard]] std::string_view bytes_of(const auto& output) const {
        return std::string_view(outputs_.bytes).substr(output.begin, output.size);
    }
    void end_batch() {
        outputs_.clear();
        if (outputs_.bytes.capacity() > kBytesReservedMax) outputs_.bytes.shrink_to_fit();
        batch_open_ = false;
    }

    /// After open().
    [[nodiscard]] const core::Core& operator*() const { return *core_; }
    [[nodiscard]] const core::Core* operator->() const { return &*core_; }
    [[nodiscard]] StageSampler& stages() { return stages_; }
    [[nodiscard]] TurnMeter& turns() { return turns_; }
    [[nodiscard]] const TurnMeter& turns() const { return turns_; }

private:
    static constexpr std::size_t kBytesReservedMax = 8 << 20;  // capacity for replies that is kept between batches

    void begin_batch() {
        if (std::exchange(batch_open_, true)) return;
        ZABD_ASSERT(core_);
        stages_.on_batch_begin();
        const auto now = std::chrono::steady_clock::now();
        turns_.on_batch_begin(now);
        core_->step(core::TimeIs{{instant_of(now), wall_now()}}, outputs_);
    }

    std::optional<core::Core> core_;
    core::Outputs outputs_;
    bool batch_open_ = false;  // the core has the time of this batch
    StageSampler stages_;
    TurnMeter turns_;
};

}  // namespace zabd::server
