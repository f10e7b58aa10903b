// The work that the core has done, and how much more it may do before the shell serves other inputs.
//
// Why       One thread serves all clients and the other members, so no batch of inputs may take long.
// Time      A unit of work is 10 ns of the core thread. The core has no clock, so it counts the minimum cost of each
//           piece of work, and ends a time slice after a few pieces. The shell then reports the real duration
//           (TimeSpent). The overrun counts against the budget too, so an unforeseen cost also ends the batch. After a
//           slow time slice, the next one has a single piece.
// Use       A loop asks may_continue() before each piece, and counts the piece afterwards. If the time slice is over,
//           TimeSpent resumes the loop. If the budget is used up, Core::has_work() is true.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>

namespace zabd::core {

/// A loop that the end of a time slice can interrupt.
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

    // --- time slices ---
    /// With 0 units, as before the first call, no time slice ever ends.
    void begin_time_slice(std::uint64_t units) {
        time_slice_units_ = units;
        time_slice_begin_ = counted_;
        time_slice_end_ = units == 0 ? kUnlimited : counted_ + units;
    }
    /// The time slice ends after the next piece, because nothing is known of its cost.
    void shorten_time_slice() {
        if (time_slice_units_ != 0) time_slice_end_ = std::min(time_slice_end_, counted_ + 1);
    }
    [[nodiscard]] bool time_slice_is_over() const { return counted_ >= time_slice_end_; }
    /// Begins the next time slice. Returns the overrun if this one was slow, and else 0.
    std::uint64_t end_time_slice(std::uint64_t measured) {
        const auto overrun = measured - std::min(measured, counted_ - time_slice_begin_);
        overruns_ += overrun;
        begin_time_slice(time_slice_units_);
        if (overrun <= kSlowTimeSlices * time_slice_units_) return 0;
        shorten_time_slice();
        return overrun;
    }

    // --- interruptible loops ---
    [[nodiscard]] bool may_continue(WorkKind kind) { return left() && !(time_slice_is_over() && awaits_time(kind)); }
    /// For a loop that needs a new time slice. True: the current time slice has work in it, so the loop is interrupted.
    [[nodiscard]] bool awaits_time(WorkKind kind) {
        if (time_slice_units_ == 0 || counted_ == time_slice_begin_) return false;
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
    static constexpr std::uint64_t kSlowTimeSlices = 8;  // a cold cache explains an overrun of so many time slices
    static unsigned bit_of(WorkKind kind) { return 1U << std::to_underlying(kind); }

    std::uint64_t counted_ = 0;
    std::uint64_t overruns_ = 0;
    std::uint64_t allowed_ = kUnlimited;  // of done()
    std::uint64_t time_slice_units_ = 0;
    std::uint64_t time_slice_begin_ = 0;  // begin and end are values of counted()
    std::uint64_t time_slice_end_ = kUnlimited;
    unsigned interrupted_ = 0;  // a bit for each WorkKind
};

}  // namespace zabd::core
