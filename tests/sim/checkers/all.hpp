// Creates the checkers that every simulated world has.
#pragma once

#include "tests/sim/oracle.hpp"

namespace zabd::sim {

/// The checkers for all servers of a world together. `stage` must outlive them.
[[nodiscard]] Checkers checkers_of_world(const Stage& stage, Duration tick);
/// The checkers for one server. `random` and `history` must outlive them.
[[nodiscard]] Checkers checkers_of_server(const core::Options& options, Random& random, const History& history);

}  // namespace zabd::sim
