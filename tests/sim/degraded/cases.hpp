// The kinds of degraded runs: one for each known way in which a slow ensemble hurts its clients, and "mixed" for random
// combinations.
#pragma once

#include "tests/sim/degraded/plan.hpp"
#include "tests/sim/random.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace zabd::sim::degraded {

[[nodiscard]] std::vector<std::string> case_names();
/// Two of three seeds are "mixed".
[[nodiscard]] std::string_view case_of_seed(std::uint64_t seed);
/// Requires one of case_names().
[[nodiscard]] Plan draw_plan(std::string_view name, Random& random);

}  // namespace zabd::sim::degraded
