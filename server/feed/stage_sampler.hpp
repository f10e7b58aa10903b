// Measures how long a write spends in each stage on this server, for one write at a time. It reads a clock of its own,
// because the core's time changes only once per batch.
//
// Learners forward a write, and know its transaction by session and xid when the leader sends it.
//
// Bounds    One frame in kInterval is measured, and the first one after kPause. The others only increment a counter.
// Threads   the core thread only.
#pragma once

#include "base/summary.hpp"
#include "core/core.hpp"
#include "server/feed/runtime_observer.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

namespace zabd::server {

/// How long the core worked on the sampled requests, in ns.
struct StepTimes {
    Summary read;
    Summary prepare;
    Summary prepare_close;  // of closeSession alone
    Summary apply_batch;    // the step that applied the write
    Summary apply;          // the same, divided by the transactions that it applied
};

class StageSampler {
public:
    static constexpr std::uint32_t kInterval = 16;  // frames
    static constexpr std::chrono::milliseconds kPause{10};
    /// For the transaction of a forwarded write. The leader may have refused it without one.
    static constexpr std::chrono::seconds kForwardedMax{10};

    /// Call it at the beginning of each batch of inputs.
    void on_batch_begin();
    /// Whether to measure the next frame. If so, call before_frame() and after_frame() around the core's step for it.
    [[nodiscard]] bool due() {
        return !measuring_ && (++frames_ % kInterval == 0 || batch_began_ > frame_began_ + kPause);
    }
    void before_frame(const core::Outputs& outputs);
    /// Continues measuring if the frame became a transaction, or was forwarded as a write.
    void after_frame(const core::ClientFrame& frame, const core::Outputs& outputs, const core::Core& core);

    /// A write is on its way through the stages.
    [[nodiscard]] bool measuring() const { return measuring_; }
    /// Call both around each of the core's steps while measuring() is true.
    void before_step(const core::Input& input);
    void after_step(Zxid applied);
    void on_append(const core::AppendToLog& append);
    /// Call it when the core's outputs were executed. Returns the times if they answered the measured write.
    [[nodiscard]] std::optional<StageTimes> after_outputs();
    /// Abandons the running measurement.
    void cancel() { measuring_ = false; }
    [[nodiscard]] const StepTimes& steps() const { return steps_; }

private:
    using Clock = std::chrono::steady_clock;
    using Micros = StageTimes::Micros;

    static Micros between(Clock::time_point from, Clock::time_point to) {
        return std::chrono::duration_cast<Micros>(to - from);
    }

    static std::uint64_t nanos(Clock::duration time) {
        return static_cast<std::uint64_t>(std::chrono::nanoseconds(time).count());
    }

    void begin(Zxid applied);
    void prepared(Zxid zxid);

    std::uint32_t frames_ = 0;
    std::size_t items_before_ = 0;  // of the outputs, before the frame
    std::size_t bytes_before_ = 0;
    std::optional<std::pair<SessionId, Xid>> forwarded_;  // the write, until its transaction has come
    bool measuring_ = false;
    bool durable_ = false;
    bool applied_ = false;
    Zxid zxid_{};
    Zxid zxid_applied_{};  // before the current step
    StageTimes times_;
    StepTimes steps_;
    Clock::time_point batch_began_, frame_began_, prepared_at_, durable_at_, step_began_, applied_at_;
};

}  // namespace zabd::server
