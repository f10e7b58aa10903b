#include "core/ensemble/read_barriers.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/ensemble.hpp"

#include <vector>

namespace zabd::core::test {

TEST_CASE("a read barrier waits until a follower has applied what was acknowledged", "[core][ensemble]") {
    auto options = default_options();
    options.zab.window_bytes_max = 0;  // so that a follower waits for its disk
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    auto& follower = ensemble[ensemble.follower()];
    auto& leader = ensemble[ensemble.leader()];
    const auto writer = leader.connect();
    follower.set_disk_syncs(false);
    REQUIRE(leader.create(writer, "/a") == wire::ErrorCode::kOk);
    follower.step(ReadBarrier{});
    CHECK(follower.barriers().empty());
    follower.set_disk_syncs(true);
    CHECK(follower.barriers() == std::vector{true});
}

TEST_CASE("a read barrier outlasts an election", "[core][ensemble]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader();
    auto& follower = ensemble[ensemble.follower()];
    ensemble.delay(lead, ensemble.follower(), true);
    follower.step(ReadBarrier{});
    CHECK(follower.barriers().empty());
    ensemble.isolate(lead);
    REQUIRE(ensemble.await([&] { return !follower.barriers().empty(); }));
    CHECK(follower.barriers() == std::vector{true});
}

TEST_CASE("without a quorum a read barrier fails, and later ones at once", "[core][ensemble]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    const auto at = GENERATE(true, false) ? ensemble.leader() : ensemble.follower();
    ensemble.isolate(at);
    ensemble[at].step(ReadBarrier{});
    ensemble.pass(ReadBarriers::kWaitMax);
    ensemble[at].step(ReadBarrier{});
    CHECK(ensemble[at].barriers() == std::vector{false, false});
}

}  // namespace zabd::core::test
