#include "tests/catch.hpp"
#include "tests/sim/degraded/cases.hpp"
#include "tests/sim/degraded/world.hpp"

namespace zabd::sim::degraded {

namespace {

void check_run(const Options& options) {
    try {
        World(options).run();
        SUCCEED();
    } catch (const Violation& violation) {
        FAIL_CHECK(fmt::format("zabd-sim --seed {} --degraded --case {}{} --trace: {}: {}", options.seed,
                               options.case_name, options.faults ? "" : " --no-faults", violation.invariant,
                               violation.what));
    }
}

}  // namespace

TEST_CASE("the degraded runs pass without their faults", "[degraded]") {
    for (const auto& name : case_names()) check_run({.case_name = name, .faults = false});
}

TEST_CASE("clients survive each kind of slowness", "[degraded]") {
    for (const auto& name : case_names()) check_run({.case_name = name});
}

TEST_CASE("clients survive combinations of slow disks, thin links, stalls and load", "[degraded]") {
    for (std::uint64_t seed = 2; seed <= 30; ++seed) check_run({.seed = seed});
}

}  // namespace zabd::sim::degraded
