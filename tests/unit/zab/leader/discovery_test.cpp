#include "zab/leader/discovery.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("the epoch is above those of a quorum, and a learner hears of it when it is on disk", "[zab][leader]") {
    LeaderBench bench;
    CHECK_FALSE(bench.discovery.begin(bench.out));
    CHECK_FALSE(bench.discovery.admit(bench.now, bench.connect({.server = 2, .zabd = true}, false, 6), bench.out));
    CHECK(bench.epoch.number() == 7);
    bench.discovery.on_storage_progress(bench.now, bench.out);
    CHECK(bench.sent().empty());
    bench.finish_saves();
    bench.discovery.on_storage_progress(bench.now, bench.out);
    CHECK(bench.sent() == Types{wire::PacketType::kAlive, wire::PacketType::kLeaderInfo});

    const auto rejection =
        bench.discovery.admit(bench.now, bench.connect({.server = 3, .zabd = true}, false, 8), bench.out);
    REQUIRE(rejection);
    CHECK(rejection->against == Rejection::Against::kLeader);
}

TEST_CASE("a promise counts if it is the first one, from a voter without a newer history", "[zab][leader]") {
    LeaderBench bench;
    CHECK_FALSE(bench.discovery.begin(bench.out));
    auto& voter = bench.connect({.server = 2, .zabd = true});
    CHECK_FALSE(bench.discovery.admit(bench.now, voter, bench.out));
    bench.finish_saves();
    bench.discovery.on_storage_progress(bench.now, bench.out);

    SECTION("it counts") {
        CHECK_FALSE(bench.promise(voter, 1, Bench::kHistoryEnd));
        CHECK(bench.epoch.phase() == LeaderEpoch::Phase::kSyncing);
    }
    SECTION("it was given before") {
        CHECK_FALSE(bench.promise(voter, -1, Bench::kHistoryEnd));
        CHECK(bench.epoch.phase() == LeaderEpoch::Phase::kPromised);
    }
    SECTION("the voter has more than we") {
        CHECK(bench.promise(voter, 1, Zxid::of(1, 6)).value().why.starts_with("has a newer history"));
        CHECK(bench.epoch.phase() == LeaderEpoch::Phase::kPromised);
    }
}

TEST_CASE("two copies of three count only to resume an epoch that they have promised", "[zab][leader]") {
    auto state = Bench::usual_state();
    state.accepted_epoch = state.current_epoch = GENERATE(1, 2);  // our history ends in epoch 1
    state.members = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nversion=0";
    const bool promise_is_copied = GENERATE(false, true);
    LeaderBench bench(state);
    CHECK_FALSE(bench.discovery.begin(bench.out));
    for (const int server : {2, 3}) {
        const wire::LearnerInfo info{
            .server = server, .zabd = true, .no_history = true, .copied = true, .copied_promise = promise_is_copied};
        CHECK_FALSE(bench.discovery.admit(bench.now, bench.connect(info, false, state.accepted_epoch), bench.out));
    }
    const bool resumes = state.current_epoch == 2 && !promise_is_copied;
    CHECK((bench.epoch.number() != 0) == resumes);
    CHECK(bench.discovery.why_blocked().contains("zabd recover") == !resumes);
}

TEST_CASE("a ZooKeeper server keeps the data of a history that a restore has replaced", "[zab][leader]") {
    struct Case {
        bool restored;
        Epoch accepted;
        bool refused;
    };
    const auto c = GENERATE(values<Case>({{true, 7, true}, {true, 0, false}, {true, 2000, false}, {false, 7, false}}));
    CAPTURE(c.restored, c.accepted);
    const auto first = Zxid::of(2000, 1);
    HardState state{.accepted_epoch = 2000, .current_epoch = 2000, .has_history = true};
    if (c.restored) state.lineage = {.id = HistoryId{5}, .first = first};
    LeaderBench bench({.membership = Membership({ServerId{1}, ServerId{2}, ServerId{3}})},
                      {.applied = first, .log_begin = first, .hard_state = state});
    CHECK(bench.connect({.server = 2}, false, c.accepted).has_replaced_data() == c.refused);
    CHECK_FALSE(bench.connect({.server = 3, .zabd = true}, false, c.accepted).has_replaced_data());
}

}  // namespace
}  // namespace zabd::zab
