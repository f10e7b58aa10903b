#include "zab/leader/learner_feed.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

#include <algorithm>

namespace zabd::zab {
namespace {

TEST_CASE("a learner gets no COMMIT between NEWLEADER and UPTODATE", "[zab][leader]") {
    using enum wire::PacketType;
    const bool zabd = GENERATE(true, false);
    LeaderBench bench;
    auto& follower = bench.join({.server = 2, .zabd = true});
    LearnerFeed feed(bench.replica, bench.epoch, LinkId{3});
    feed.introduce({.zabd = zabd}, false);
    feed.place(Bench::kHistoryEnd);
    feed.start();
    CHECK(feed.send_records(bench.out));
    CHECK(bench.sent() == Types{kNewLeader});

    bench.propose();
    const auto second = bench.propose();
    bench.log(second);
    bench.ack(follower, second);
    bench.out.clear();
    CHECK_FALSE(feed.send_records(bench.out));
    feed.send_commits(bench.out);
    CHECK(bench.sent() == Types{kProposal, kProposal});

    feed.go_live();
    feed.send_commits(bench.out);
    CHECK(bench.sent() == Types(zabd ? 1 : 2, kCommit));
    CHECK(feed.committed_known() == second);
}

TEST_CASE("Z-90: a ZooKeeper follower gets the last COMMITs of a DIFF after UPTODATE", "[zab][leader]") {
    constexpr std::size_t kDeferred = 10'000;
    LeaderBench bench;
    auto& follower = bench.join({.server = 2, .zabd = true});
    Zxid last;
    for (std::size_t i = 0; i < kDeferred + 2; ++i) last = bench.propose();
    bench.log(last);
    bench.ack(follower, last);
    bench.out.clear();

    LearnerFeed feed(bench.replica, bench.epoch, LinkId{3});
    feed.introduce({.zabd = false}, false);
    feed.place(Bench::kHistoryEnd);
    feed.continue_log();
    feed.start();
    REQUIRE(feed.send_records(bench.out));
    CHECK(std::ranges::count(bench.sent(), wire::PacketType::kCommit) == 2);
    feed.acknowledge_newleader();
    CHECK(feed.acked().counter() == 2);
    feed.go_live();
    feed.send_commits(bench.out);
    CHECK(bench.sent().size() == kDeferred);
}

TEST_CASE("Z-49: a learner gets one credit of its backlog each time that its link has drained", "[zab][leader]") {
    LeaderBench bench;
    auto& follower = bench.join({.server = 2, .zabd = true});
    Zxid last;
    while (follower.feed().has_credit()) last = bench.propose();
    const auto per_credit = last.counter();
    while (last.counter() < 3 * per_credit) last = bench.propose();

    for (Counter credits = 1; credits < 3; ++credits) {
        CHECK(bench.count<AwaitDrained>() == credits);
        CHECK(follower.feed().cursor().counter() == credits * per_credit);
        CHECK_FALSE(follower.acknowledge(last));
        follower.on(bench.now, LinkDrained{follower.link()}, bench.out);
    }
    CHECK(follower.acknowledge(last));
}

}  // namespace
}  // namespace zabd::zab
