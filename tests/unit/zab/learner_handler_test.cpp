#include "zab/leader/learner_handler.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a learner that is behind the log gets a snapshot, with no ALIVE inside", "[zab][leader]") {
    using enum wire::PacketType;
    LeaderBench bench;
    bench.join({.server = 2, .zabd = true});
    auto& late = bench.connect({.server = 3, .zabd = true, .knows_alive = true});
    late.send_leader_info(bench.now, bench.now, bench.out);
    late.acknowledge_epoch(Zxid::of(1, 2), false);
    late.begin_sync(bench.now, std::nullopt, bench.out);
    CHECK(bench.count<OpenSnapshot>() == 1);
    CHECK(bench.sent() == Types{kLeaderInfo, kAlive});

    late.on(bench.now, SnapshotOpened{late.link(), Bench::kHistoryEnd}, bench.out);
    late.send_alive(bench.now, {bench.now}, bench.out);
    late.on(bench.now, SnapshotStreamed{late.link()}, bench.out);
    CHECK(bench.sent() == Types{kSnap, kNewLeader});
    CHECK(late.why_not_ready(bench.now) == "is still synchronising");
}

TEST_CASE("a follower that speaks and acknowledges nothing is lost after syncLimit", "[zab][leader]") {
    LeaderBench bench;
    auto& follower = bench.join({.server = 2, .zabd = true});
    bench.propose();
    const auto why_lost_after = [&](Millis time) {
        bench.wait(time);
        follower.liveness().note_activity(bench.now);
        follower.measure_lag();
        return follower.why_lost(bench.now);
    };
    CHECK(why_lost_after(Millis(0)).empty());
    CHECK(why_lost_after(Millis(10'000)).empty());
    CHECK(why_lost_after(Millis(50)).starts_with("has not acknowledged the records after 0x100000005"));
}

}  // namespace
}  // namespace zabd::zab
