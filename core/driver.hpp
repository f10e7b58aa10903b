// The only way to step a core: for the server, the simulator and the tests alike. It gives the core its inputs in
// batches, and tells it the time whenever it needs that.
//
// Use       restore() what was recovered. Then, for each batch: step() its inputs, execute ready() in order, and call
//           advance(). While core().has_work(), pass RunDeferredWork whenever no other input waits.
// Effects   none but calls of the Host.
// Time      Begin a batch at least every 100 ms. A batch has one time, so do not leave it open.
// Invariant Between two calls the core has completed its step, and may be queried.
#pragma once

#include "base/assert.hpp"
#include "core/core.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <variant>

namespace zabd::core {

class Driver {
public:
    class Host {
    public:
        /// Called once for each batch, whose first time slice begins now.
        [[nodiscard]] virtual Now begin_batch() = 0;
        /// Returns how long the time slice has taken, and begins the next one (work.hpp).
        [[nodiscard]] virtual std::chrono::nanoseconds end_time_slice() = 0;
        [[nodiscard]] virtual SendBufferUse send_buffers() const = 0;

    protected:
        ~Host() = default;
    };

    /// `host` must outlive the last batch.
    Driver(const Options& options, Recovered recovered, Host& host)
        : core_(options, std::move(recovered)), host_(host) {}

    /// A record of the log, or state from before a hot restart. Its outputs belong to the first batch.
    void restore(const Input& input) {
        ZABD_ASSERT(phase_ == Phase::kRestoring);
        core_.step(input, outputs_);
    }

    /// Does nothing within a batch. The first batch starts the core.
    void begin_batch() {
        if (phase_ == Phase::kStepping) return;
        ZABD_ASSERT(phase_ != Phase::kExecuting);
        phase_ = Phase::kStepping;
        complete_step(TimeIs{host_.begin_batch(), host_.send_buffers()});
        if (time_slice_ == TimeSlice::kOver) end_time_slice();
        has_input_ = false;
    }
    /// Begins a batch if none is open.
    void step(const Input& input) {
        begin_batch();
        // Only the frames of one client share a time slice, so that nobody is charged for the work of another.
        const auto* frame = std::get_if<ClientFrame>(&input);
        const bool shares = frame != nullptr && frame->connection == sender_ && time_slice_ == TimeSlice::kRunning;
        if (has_input_ && !shares) end_time_slice();
        has_input_ = true;
        sender_ = frame != nullptr ? frame->connection : ConnectionId::kNone;
        complete_step(input);
    }
    /// Ends the batch. No input may come before advance().
    [[nodiscard]] Outputs& ready() {
        ZABD_ASSERT(phase_ != Phase::kExecuting);
        if (phase_ == Phase::kStepping) end_time_slice();
        phase_ = Phase::kExecuting;
        return outputs_;
    }
    /// The outputs are executed.
    void advance() {
        ZABD_ASSERT(phase_ == Phase::kExecuting);
        phase_ = Phase::kIdle;
        outputs_.clear();
        if (outputs_.bytes.capacity() > kBytesReservedMax) outputs_.bytes.shrink_to_fit();
    }

    /// Those of the batch so far; the next step may extend the last. A caller that executes some early removes them.
    [[nodiscard]] Outputs& outputs() { return outputs_; }
    /// What an output sends. Valid until the next input or advance().
    [[nodiscard]] std::string_view bytes_of(const auto& output) const {
        return std::string_view(outputs_.bytes).substr(output.begin, output.size);
    }
    [[nodiscard]] const Core& core() const { return core_; }
    /// Frees the tree of a core that gets no more inputs, but that others still refer to.
    void abandon() { core_.abandon(); }

private:
    using TimeSlice = Core::TimeSlice;
    enum class Phase : std::uint8_t { kRestoring, kIdle, kStepping, kExecuting };

    static constexpr std::size_t kBytesReservedMax = 8 << 20;  // capacity for replies that is kept between batches

    void complete_step(const Input& input) {
        time_slice_ = core_.step(input, outputs_);
        while (time_slice_ == TimeSlice::kInterrupted) end_time_slice();
    }
    void end_time_slice() { time_slice_ = core_.step(TimeSpent{host_.end_time_slice()}, outputs_); }

    Core core_;
    Host& host_;
    Outputs outputs_;
    Phase phase_ = Phase::kRestoring;
    TimeSlice time_slice_ = TimeSlice::kRunning;
    bool has_input_ = false;                     // the batch has had one besides the time
    ConnectionId sender_ = ConnectionId::kNone;  // of the last input, if that was a frame
};

}  // namespace zabd::core
