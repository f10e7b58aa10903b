// The work that the core has done, and how much more it may do before others get their turn.
//
// Why       one thread serves all clients and the other members, so no batch of inputs may take long.
// Unit      10 ns of the core's thread.
// Laps      A lap is a time slice. The core has no clock, so it counts the minimum cost of each piece of work, and
//           stops after a few pieces. The shell then reports the real duration (TimeSpent). The overrun counts as work
//           too, so an unforeseen cost also ends the batch. After a slow lap, the next one has a single piece.
// Rule      a loop asks may_continue() before each piece, and counts the piece afterwards. If the lap is over, the loop
//           is resumed with TimeSpent. If the grant is used up, Core::has_work() is true.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>

namespace zabd::core {

/// A loop that the end of a lap can interrupt.
enum class WorkKind : std::uint8_t { kTransactions, kLearners, kClients, kExpiry, kWatches, kReaping, kStages };

class Work {
public:
    static constexpr std::int64_t kPerMicrosecond = 100;

    static constexpr std::uint64_t kItem = 25;     // a request, a transaction, a node or a watch
    static constexpr std::uint64_t kSocket = 400;  // writing to one more socket, which happens after the batch
    [[nodiscard]] static constexpr std::uint64_t of_bytes(std::size_t bytes) { return bytes / 16; }

    /// Replaces the remaining budget with `units`. Until the first call there is no limit.
    void grant(std::uint64_t units) { allowed_ = done() + units; }
    void add(std::uint64_t units) { counted_ += units; }
    [[nodiscard]] bool left() const { return done() < allowed_; }
    /// Since the start: with the overruns, and without them.
    [[nodiscard]] std::uint64_t done() const { return counted_ + overruns_; }
    [[nodiscard]] std::uint64_t counted() const { return counted_; }

    // --- laps ---
    /// With 0 units, as before the first call, no lap ever ends.
    void begin_lap(std::uint64_t units) {
        lap_units_ = units;
        lap_begin_ = counted_;
        lap_end_ = units == 0 ? kUnlimited : counted_ + units;
    }
    /// The lap ends after the next piece, because nothing is known of its cost.
    void shorten_lap() {
        if (lap_units_ != 0) lap_end_ = std::min(lap_end_, counted_ + 1);
    }
    [[nodiscard]] bool lap_is_over() const { return counted_ >= lap_end_; }
    /// Begins the next lap. Returns the overrun if this one was slow, and else 0.
    std::uint64_t end_lap(std::uint64_t measured) {
        const auto overrun = measured - std::min(measured, counted_ - lap_begin_);
        overruns_ += overrun;
        begin_lap(lap_units_);
        if (overrun <= kSlowLaps * lap_units_) return 0;
        shorten_lap();
        return overrun;
    }

    // --- interruptible loops ---
    [[nodiscard]] bool may_continue(WorkKind kind) { return left() && !(lap_is_over() && awaits_time(kind)); }
    /// For a loop that needs a new lap. True: the current lap has work in it, so the loop is interrupted.
    [[nodiscard]] bool awaits_time(WorkKind kind) {
        if (lap_units_ == 0 || counted_ == lap_begin_) return false;
        interrupted_ |= bit_of(kind);
        return true;
    }
    [[nodiscard]] bool interrupted() const { return interrupted_ != 0; }
    /// True: the loop was interrupted, and the caller resumes it.
    [[nodiscard]] bool resume(WorkKind kind) {
        return (std::exchange(interrupted_, interrupted_ & ~bit_of(kind)) & bit_of(kind)) != 0;
    }

private:
    static constexpr std::uint64_t kUnlimited = std::numeric_limits<std::uint64_t>::max();
    static constexpr std::uint64_t kSlowLaps = 8;  // a cold cache explains an overrun of so many laps
    static unsigned bit_of(WorkKind kind) { return 1U << std::to_underlying(kind); }

    std::uint64_t counted_ = 0;
    std::uint64_t overruns_ = 0;
    std::uint64_t allowed_ = kUnlimited;  // of done()
    std::uint64_t lap_units_ = 0;
    std::uint64_t lap_begin_ = 0;  // this and the next: of counted()
    std::uint64_t lap_end_ = kUnlimited;
    unsigned interrupted_ = 0;  // a bit for each WorkKind
};

}  // namespace zabd::core
