#include "zab/leader/learner_handler.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"
#include "zab/learner/learner.hpp"

#include <span>

namespace zabd::zab {
namespace {

TEST_CASE("a learner that is behind the log gets a snapshot, with no ALIVE inside", "[zab][leader]") {
    using enum wire::PacketType;
    LeaderBench bench;
    bench.join({.server = 2, .zabd = true});
    auto& late = bench.connect({.server = 3, .zabd = true});
    late.admit();
    late.send_leader_info(bench.now, bench.now, bench.out);
    late.acknowledge_epoch(Zxid::of(1, 2), false);
    late.begin_sync(bench.now, std::nullopt, bench.out);
    CHECK(bench.count<OpenSnapshot>() == 1);
    CHECK(bench.sent() == Types{kAlive, kLeaderInfo});

    late.on(bench.now, SnapshotOpened{late.link(), Bench::kHistoryEnd}, bench.out);
    late.send_alive(bench.now, {bench.now}, bench.out);
    late.on(bench.now, SnapshotStreamed{late.link()}, bench.out);
    CHECK(bench.sent() == Types{kSnap, kNewLeader});
    CHECK(late.why_not_ready(bench.now) == "is still synchronising");
}

TEST_CASE("Z-82: a learner soon leaves a leader that falls silent after any of its first packets", "[zab][leader]") {
    LeaderBench leader;
    leader.join({.server = 2, .zabd = true});
    auto& late = leader.connect({.server = 3, .zabd = true});
    late.admit();
    late.send_leader_info(leader.now, leader.now, leader.out);
    REQUIRE(leader.count<SendPacket>() == 2);
    const auto received = GENERATE(0, 1, 2);
    CAPTURE(received);

    Bench bench;
    Learner learner(bench.replica, bench.hard_state, bench.members, bench.lag, ServerId{2}, {.zabd_leader = true},
                    bench.now);
    learner.on(bench.now, LinkOpened{LinkId{7}, true}, false, bench.out);
    for (const auto& output : std::span(leader.out).first(received))
        learner.on(bench.now, Packet{LinkId{7}, std::get<SendPacket>(output).packet}, bench.out);
    bench.finish_saves();
    learner.on_storage_progress(bench.now, bench.out);
    REQUIRE_FALSE(learner.failure());
    bench.wait(Millis(1500));
    learner.tick(bench.now, false, bench.out);
    CHECK(learner.failure() == "server=2 has sent nothing for more than 1050 ms");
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

TEST_CASE("an early UPTODATE needs our epoch on disk and a voter that asks, and stops the pings", "[zab][leader]") {
    using enum wire::PacketType;
    const bool asks = GENERATE(false, true);
    LeaderBench bench;
    (void)bench.discovery.begin(bench.out);
    auto& voter = bench.connect({.server = 2, .zabd = true, .early_up_to_date = asks});
    auto& observer = bench.connect({.server = 4, .zabd = true, .early_up_to_date = true}, true);
    for (auto* learner : {&voter, &observer}) (void)bench.discovery.admit(bench.now, *learner, bench.out);
    bench.finish_saves();
    bench.discovery.on_storage_progress(bench.now, bench.out);
    for (auto* learner : {&voter, &observer}) (void)bench.promise(*learner, 1, Bench::kHistoryEnd);
    bench.out.clear();
    const auto sent_to = [&](LearnerHandler& learner) {
        learner.send_early_up_to_date(bench.now, bench.now, bench.out);
        learner.ping(bench.out);
        return bench.sent();
    };
    CHECK(sent_to(voter) == Types{kPing});
    bench.finish_saves();
    CHECK(sent_to(observer) == Types{kPing});
    CHECK(sent_to(voter) == (asks ? Types{kAlive, kUpToDate} : Types{kPing}));
}

}  // namespace
}  // namespace zabd::zab
