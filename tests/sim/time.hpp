// The virtual time of the simulated world. It moves only from one event to the next.
#pragma once

#include <chrono>
#include <cstdint>

namespace zabd::sim {

using Duration = std::chrono::microseconds;
/// Since the start of the world.
using Time = std::chrono::microseconds;

using std::chrono::hours;
using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

[[nodiscard]] constexpr Duration transfer_time(std::uint64_t bytes, std::uint64_t bytes_per_s) {
    return Duration(static_cast<Duration::rep>(bytes * 1'000'000 / bytes_per_s));
}

}  // namespace zabd::sim
