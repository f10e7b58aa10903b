// Flow control: how much one member may have in flight, from the submission of its writes until they are applied.
//
// Rules     - The window has two parts. One fills the path: the rate times the least latency (least_latency.hpp).
//           - The other may queue. It is the geometric mean of K and the bytes completed in the last second, where K is
//             twice Options::write_window_bytes. So the window follows the rate at which the quorum drains it.
//           - A slow consumer of applied writes does not delay their completion. So under Backpressure a part of their
//             credit comes back only within the next second, which acts like more latency.
//           - A write passes if any credit is left, so no write is too large for the window.
// Why       A member that fills its window gets the rate size / latency, which settles at K / (queueing delay)^2. All
//           members have the same queue. So they get equal rates without a packet, at any distance, under any leader.
// Bounds    Options::outstanding_max writes are in flight at most. Opening or closing a session needs no credit, and
//           may go up to twice that count.
#pragma once

#include "base/ring.hpp"
#include "base/time.hpp"
#include "core/options.hpp"
#include "wire/opcodes.hpp"

#include <cstddef>
#include <cstdint>

namespace zabd::core {

class WriteWindow {
public:
    /// `options` outlive this.
    explicit WriteWindow(const Options& options) : options_(options), size_(size_for(0, Millis(0))) {}

    [[nodiscard]] static bool has_priority(wire::OpCode op) {
        return op == wire::OpCode::kCreateSession || op == wire::OpCode::kCloseSession;
    }
    /// With the headers of its transaction and its packets.
    [[nodiscard]] static std::uint64_t cost_of(std::size_t bytes) { return bytes + 64; }

    [[nodiscard]] bool has_credit() const {
        return writes() < options_.outstanding_max && bytes_ + static_cast<std::uint64_t>(withheld_) < size_;
    }
    [[nodiscard]] bool admits(wire::OpCode op) const {
        return has_priority(op) ? writes() < 2 * options_.outstanding_max : has_credit();
    }

    void add(std::size_t bytes);
    void complete_oldest();
    /// Nobody knows what becomes of the writes in flight.
    void clear() {
        costs_.clear();
        bytes_ = 0;
    }
    /// With each batch of inputs. `pressure_percent`: see Backpressure.
    void time_passed(Instant now, int pressure_percent, Millis least_latency);

    [[nodiscard]] std::size_t writes() const { return costs_.size(); }
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
    [[nodiscard]] std::uint64_t size() const { return size_; }

private:
    [[nodiscard]] std::uint64_t size_for(double completed, Millis least_latency) const;

    const Options& options_;
    std::uint64_t size_;
    Ring<std::uint64_t> costs_;  // of the writes in flight, oldest first
    std::uint64_t bytes_ = 0;    // their sum
    Instant now_{};
    double completed_ = 0;  // this and the next are bytes, and decay with a time constant of one second
    double withheld_ = 0;
    double fraction_withheld_ = 0;
};

}  // namespace zabd::core
