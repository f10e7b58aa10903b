// The first violation of each invariant of a degraded run. The run goes on after one, because overload usually breaks
// several, and the first is seldom the worst.
#pragma once

#include "tests/sim/stage.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::sim::degraded {

class Findings {
public:
    explicit Findings(Stage& stage) : stage_(stage) {}

    void add(std::string_view invariant, std::string_view what) {
        if (std::ranges::count(found_, invariant, &Violation::invariant) != 0) return;
        stage_.trace.event("degraded: {} is broken: {}", invariant, what);
        const auto ms = stage_.queue.now() / milliseconds(1);
        found_.push_back({invariant, fmt::format("at {}.{:03} s {}", ms / 1000, ms % 1000, what)});
    }

    /// Throws the first violation, with a line for each of the others.
    void throw_if_any() const {
        if (found_.empty()) return;
        auto what = found_.front().what;
        for (const auto& other : std::span(found_).subspan(1))
            what += fmt::format("\n  {}: {}", other.invariant, other.what);
        violated(found_.front().invariant, std::move(what));
    }

private:
    Stage& stage_;
    std::vector<Violation> found_;
};

}  // namespace zabd::sim::degraded
