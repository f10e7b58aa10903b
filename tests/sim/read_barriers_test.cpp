#include "tests/catch.hpp"
#include "tests/sim/world.hpp"

#include <functional>
#include <string>

namespace zabd::sim {
namespace {

/// Returns the invariant that was violated, or nothing.
std::string run_with_read_barriers(const WorldOptions& options, std::size_t& passed) try {
    World world(options);
    int rounds_left = 1000;
    const std::function<void()> add_barriers = [&] {
        for (const auto& server : world.servers())
            if (server->accepts()) server->add_read_barrier(world.history().zxid_acknowledged());
        if (--rounds_left != 0) world.stage().queue.after(milliseconds(23), add_barriers);
    };
    add_barriers();
    world.run();
    for (const auto& server : world.servers()) passed += server->barriers_passed();
    return "";
} catch (const Violation& violation) {
    return std::string(violation.invariant) + ": " + violation.what;
}

}  // namespace

TEST_CASE("read barriers hold through all faults", "[barriers]") {
    std::size_t passed = 0;
    for (std::uint64_t seed = 1; seed <= (ZABD_SIM_SLOW ? 3 : 20); ++seed) {
        CAPTURE(seed);
        CHECK(run_with_read_barriers({.seed = seed}, passed) == "");
    }
    CHECK(passed > 100);
}

TEST_CASE("a read barrier that passes early is found", "[barriers]") {
    std::size_t passed = 0;
    bool found = false;
    for (std::uint64_t seed = 1; seed <= 100 && !found; ++seed)
        found = run_with_read_barriers({.seed = seed, .planted = {Bug::kSyncAnsweredAtOnce}, .voters = 3}, passed)
                    .starts_with("I-READ");
    CHECK(found);
}

}  // namespace zabd::sim
