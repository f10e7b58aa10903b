// Upper bounds on time. A test only records them; `scripts/bench timings` checks them, on an idle machine.
//
// That benchmark runs the unit tests tagged [timed] and the end-to-end tests marked `timed`. tests/e2e/timings.py
// describes the file in ZABD_TIMINGS.
#pragma once

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <string_view>

namespace zabd::timings {

using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;

/// Records the time from `began` until now.
inline void record_since(std::string_view what, Clock::time_point began, Seconds at_most) {
    const Seconds taken = Clock::now() - began;
    if (const char* path = std::getenv("ZABD_TIMINGS"))
        std::ofstream(path, std::ios::app) << taken.count() << '\t' << at_most.count() << '\t' << what << '\n';
}

}  // namespace zabd::timings
