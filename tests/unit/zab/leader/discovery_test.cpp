#include "zab/leader/discovery.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("the epoch is above those of a quorum, and a learner hears of it when it is on disk", "[zab][leader]") {
    LeaderBench bench;
    CHECK_FALSE(bench.discovery.begin(bench.out));
    CHECK_FALSE(bench.discovery.admit(bench.now, bench.connect({.server = 2, .zabd = true}), 6, bench.out));
    CHECK(bench.epoch.number() == 7);
    bench.discovery.on_storage_progress(bench.now, bench.out);
    CHECK(bench.sent().empty());
    bench.finish_saves();
    bench.discovery.on_storage_progress(bench.now, bench.out);
    CHECK(bench.sent() == Types{wire::PacketType::kLeaderInfo});

    const auto rejection = bench.discovery.admit(bench.now, bench.connect({.server = 3, .zabd = true}), 8, bench.out);
    REQUIRE(rejection);
    CHECK(rejection->against == Rejection::Against::kLeader);
}

TEST_CASE("a promise counts if it is the first one, from a voter without a newer history", "[zab][leader]") {
    LeaderBench bench;
    CHECK_FALSE(bench.discovery.begin(bench.out));
    auto& voter = bench.connect({.server = 2, .zabd = true});
    CHECK_FALSE(bench.discovery.admit(bench.now, voter, 1, bench.out));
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

}  // namespace
}  // namespace zabd::zab
