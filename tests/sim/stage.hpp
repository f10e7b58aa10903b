// What all parts of a simulated world share.
#pragma once

#include "core/inputs.hpp"
#include "tests/sim/events.hpp"
#include "tests/sim/faults.hpp"
#include "tests/sim/feed_counts.hpp"
#include "tests/sim/planted_bugs.hpp"
#include "tests/sim/random.hpp"
#include "tests/sim/trace.hpp"

#include <bitset>
#include <cstdint>
#include <string>
#include <string_view>

namespace zabd::sim {

struct Stage {
    Stage(std::uint64_t seed, Planted planted_bug, bool prints)
        : random(seed), starts(~seed), trace(prints), planted(planted_bug) {}
    Stage(const Stage&) = delete;
    Stage& operator=(const Stage&) = delete;

    /// Runs all events up to that time, and sets the clock to it.
    void run_to(Time end) {
        while (!queue.empty() && queue.next_at() <= end) {
            trace.at(queue.next_at());
            queue.run_next();
        }
        queue.pass_to(end);
        trace.at(end);
    }

    Random random;
    Random
        starts;  // for the release and the timeline ids of each start, which must differ even if `random` is constant
    EventQueue queue;
    Trace trace;
    FaultCounts faults;
    FeedCounts fed;
    Planted planted;
    std::bitset<std::variant_size_v<core::Input>> inputs_sent;  // by their index
};

/// An id as a plain number, for printing.
template <class Id>
[[nodiscard]] constexpr std::uint64_t number(Id id) {
    return static_cast<std::uint64_t>(id);
}

/// A broken invariant. Checkers throw it, outside of production code, to the caller that runs the world.
struct Violation {
    std::string_view invariant;  // its code
    std::string what;
};

[[noreturn]] inline void violated(std::string_view invariant, std::string what) {
    throw Violation{invariant, std::move(what)};
}

}  // namespace zabd::sim
