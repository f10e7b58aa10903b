#include "zab/leader/leadership_transfer.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a leader steps down when all is delivered, for the follower that has it", "[zab][leader]") {
    LeaderBench bench;
    auto& follower = bench.join({.server = 2, .zabd = true});
    bench.join({.server = 3, .zabd = true});
    LeadershipTransfer transfer(bench.replica, bench.epoch, bench.learners);
    const auto zxid = bench.propose();
    transfer.step_down(bench.now);
    bench.ack(follower, zxid);
    CHECK_FALSE(transfer.finish());

    SECTION("in time") {
        bench.log(zxid);
        CHECK(transfer.finish() == "stepping down in favour of server=2");
    }
    SECTION("too late") {
        transfer.tick(bench.now + bench.replica.options().tick, bench.out);
        bench.log(zxid);
        CHECK_FALSE(transfer.finish());
    }
}

TEST_CASE("a follower with a higher priority takes over when it has kept up for 3 s", "[zab][leader]") {
    LeaderBench bench;
    auto& follower = bench.join({.server = 2, .zabd = true, .priority = 1});
    LeadershipTransfer transfer(bench.replica, bench.epoch, bench.learners);
    const auto wanted_after = [&](Millis time) {
        bench.wait(time);
        follower.liveness().note_activity(bench.now);
        follower.measure_lag();
        return transfer.wanted_for_priority(bench.now, bench.lag, bench.out);
    };
    CHECK_FALSE(wanted_after(Millis(2950)));
    CHECK(wanted_after(Millis(50)));
    CHECK(transfer.cooling_down(bench.now + Millis(9000)));
}

}  // namespace
}  // namespace zabd::zab
