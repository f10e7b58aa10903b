// What the room that is left in the log of a full disk may be used for.
//
// Reserve   Options::log_reserve_bytes, or a quarter of the log's segment if that is less. Writes leave all of it,
//           refusals of forwarded writes a half, and sessions that open or move a quarter. Those that close may use it up.
// Short     a quarter of the reserve is gone. A leader then stops spending it on reconnects (zab::LogShort). A disk
//           without any room does not count: it might not take a new epoch either.
#pragma once

#include "core/inputs.hpp"

#include <algorithm>
#include <cstdint>

namespace zabd::core {

enum class LogUse : std::uint8_t { kWrite, kRefusal, kSession };

class LogSpace {
public:
    explicit LogSpace(std::uint64_t reserve_bytes_max) : reserve_bytes_max_(reserve_bytes_max) {}

    void on(const LogRoom& room) { room_ = room; }

    [[nodiscard]] bool limited() const { return room_.bytes != kUnlimitedRoom; }
    [[nodiscard]] bool is_short() const { return room_.bytes != 0 && room_.bytes < reserve() / 4 * 3; }
    [[nodiscard]] bool fits(std::uint64_t bytes, LogUse use) const {
        return !limited() || bytes + left_by(use) <= room_.bytes;
    }

private:
    [[nodiscard]] std::uint64_t reserve() const { return std::min(reserve_bytes_max_, room_.segment_bytes / 4); }
    [[nodiscard]] std::uint64_t left_by(LogUse use) const {
        if (use == LogUse::kWrite) return reserve();
        return reserve() / (use == LogUse::kRefusal ? 2 : 4);
    }

    std::uint64_t reserve_bytes_max_;
    LogRoom room_;
};

}  // namespace zabd::core
