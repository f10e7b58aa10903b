#include "zab/leader/learner_feed.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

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

TEST_CASE("a congested learner is sent no record, and cannot acknowledge it", "[zab][leader]") {
    LeaderBench bench;
    auto& follower = bench.join({.server = 2, .zabd = true});
    follower.on(bench.now, LinkCongested{follower.link(), true}, bench.out);
    const auto zxid = bench.propose();
    CHECK(bench.sent().empty());
    CHECK_FALSE(follower.acknowledge(zxid));
    follower.on(bench.now, LinkCongested{follower.link(), false}, bench.out);
    CHECK(follower.feed().cursor() == zxid);
    CHECK(follower.acknowledge(zxid));
}

}  // namespace
}  // namespace zabd::zab
