// Decides which transactions may use the free disk space of the transaction log.
//
// - A write waits until the log has allocated space for it, for the writes in flight and for the reserve. If the disk
//   turns out to be full, the write is refused. So a write never blocks the log.
// - Every write needs space for the largest write so far, so that small writes cannot starve a large one. Once the next
//   segment exists, a write counts as half of the allocated space at most, because no more would come.
// - The reserve is Options::log_reserve_bytes, or a quarter of a segment if that is less. Writes leave all of the
//   reserve, refusals of forwarded writes a half, and sessions that open or move a quarter. Sessions that close may use
//   it up.
// - Space is short when a quarter of the reserve is gone. A leader then stops spending it on reconnects
//   (zab::LogSpaceLow). A disk without any free space does not count: it might not take a new epoch either.
#pragma once

#include "core/inputs.hpp"

#include <algorithm>
#include <cstdint>

namespace zabd::core {

enum class LogUse : std::uint8_t { kWrite, kRefusal, kSession };

class LogSpace {
public:
    explicit LogSpace(std::uint64_t reserve_bytes_max) : reserve_bytes_max_(reserve_bytes_max) {}

    void on(const LogSpaceLeft& space) { space_ = space; }

    [[nodiscard]] bool limited() const { return space_.bytes != kUnlimitedSpace; }
    [[nodiscard]] bool is_short() const { return space_.bytes != 0 && space_.bytes < reserve() / 4 * 3; }
    [[nodiscard]] bool fits(std::uint64_t bytes, LogUse use) const {
        return !limited() || bytes + left_by(use) <= space_.bytes;
    }

    void expect_write(std::uint64_t bytes) { write_bytes_max_ = std::max(write_bytes_max_, bytes); }
    /// The next write must wait, if records of so many bytes are in flight.
    [[nodiscard]] bool lacks_allocation(std::uint64_t in_flight_bytes) const {
        const auto write_bytes =
            space_.has_next_segment ? std::min(write_bytes_max_, space_.allocated_bytes / 2) : write_bytes_max_;
        return !limited() && in_flight_bytes + write_bytes + reserve() > space_.allocated_bytes;
    }
    /// Looks ahead, so that writes seldom wait.
    [[nodiscard]] bool wants_next_segment(std::uint64_t in_flight_bytes) const {
        return !space_.has_next_segment && lacks_allocation(2 * in_flight_bytes);
    }

private:
    [[nodiscard]] std::uint64_t reserve() const { return std::min(reserve_bytes_max_, space_.segment_bytes / 4); }
    [[nodiscard]] std::uint64_t left_by(LogUse use) const {
        if (use == LogUse::kWrite) return reserve();
        return reserve() / (use == LogUse::kRefusal ? 2 : 4);
    }

    std::uint64_t reserve_bytes_max_;
    std::uint64_t write_bytes_max_ = 0;
    LogSpaceLeft space_;
};

}  // namespace zabd::core
