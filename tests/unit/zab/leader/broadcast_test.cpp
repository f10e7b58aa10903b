#include "zab/leader/broadcast.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("two followers commit a proposal, and the leader delivers it when its own log has it", "[zab][leader]") {
    LeaderBench bench;
    auto& one = bench.join({.server = 2, .zabd = true});
    auto& other = bench.join({.server = 3, .zabd = true});
    const auto zxid = bench.propose();
    CHECK(zxid == Zxid::of(2, 1));
    bench.ack(one, zxid);
    CHECK(bench.replica.committed() == Bench::kHistoryEnd);
    bench.ack(other, zxid);
    CHECK(bench.replica.committed() == zxid);
    CHECK(bench.count<Deliver>() == 0);
    bench.log(zxid);
    CHECK(bench.count<Deliver>() == 1);
}

TEST_CASE("the ACK of a follower that is gone does not count", "[zab][leader]") {
    LeaderBench bench;
    auto& follower = bench.join({.server = 2, .zabd = true});
    const auto zxid = bench.propose();
    bench.ack(follower, zxid);
    bench.broadcast.forget(follower.server());
    bench.log(zxid);
    CHECK(bench.replica.committed() == Bench::kHistoryEnd);
}

TEST_CASE("an observer hears of a proposal when it is committed", "[zab][leader]") {
    using enum wire::PacketType;
    LeaderBench bench;
    auto& follower = bench.join({.server = 2, .zabd = true});
    bench.join({.server = 4, .zabd = true}, true);
    const auto zxid = bench.propose();
    bench.log(zxid);
    CHECK(bench.sent() == Types{kProposal});
    bench.ack(follower, zxid);
    CHECK(bench.sent() == Types{kCommit, kInform});
}

constexpr ServerId kSelf{1}, kQuick{2}, kSlow{3};

TEST_CASE("a leader whose writes turn ten times slower names whom it waited for, once a minute", "[zab]") {
    SlowCommits commits(kSelf);
    Instant now{Millis(1000)};
    Counter counter = 0;
    const auto write = [&](Millis own, Millis other) {
        const auto zxid = Zxid::of(1, ++counter);
        commits.proposed(now, zxid);
        commits.durable(now + own, kSelf, zxid);
        commits.durable(now + other, kQuick, zxid);
        now += std::max(own, other);
        return commits.committed(now, zxid);
    };
    for (int n = 0; n < 1000; ++n) REQUIRE_FALSE(write(Millis(2), Millis(3)));
    REQUIRE_FALSE(write(Millis(2), Millis(60)));  // a single one may take its time
    std::optional<std::string> received;
    for (int n = 0; n < 10 && !received; ++n) received = write(Millis(2), Millis(300));
    REQUIRE(received);
    CHECK(*received ==
          "writes have become slow: the last one was on the disks of a quorum after 300 ms, usually 3 ms. Our disk had "
          "it "
          "after 2 ms. server=2 after 300 ms.");
    int again = 0;
    for (const auto until = now + SlowCommits::kPause - Millis(1000); now < until;)
        if (write(Millis(2), Millis(300))) ++again;
    CHECK(again == 0);
}

TEST_CASE("a standalone server whose writes turn slow speaks of no quorum", "[zab]") {
    SlowCommits commits(kSelf);
    Instant now{Millis(1000)};
    std::optional<std::string> line;
    for (Counter counter = 1; counter < 1010 && !line; ++counter) {
        const auto zxid = Zxid::of(1, counter);
        commits.proposed(now, zxid);
        now += Millis(counter < 1000 ? 3 : 300);
        commits.durable(now, kSelf, zxid);
        line = commits.committed(now, zxid);
    }
    CHECK(line == "writes have become slow: the last one was on disk after 300 ms, usually 3 ms.");
}

TEST_CASE("writes that were always slow are nothing to say", "[zab]") {
    SlowCommits commits(kSelf);
    Instant now{};
    for (Counter n = 1; n < 1000; ++n) {
        commits.proposed(now, Zxid::of(1, n));
        now += Millis(80);
        commits.durable(now, kSlow, Zxid::of(1, n));
        REQUIRE_FALSE(commits.committed(now, Zxid::of(1, n)));
    }
}

}  // namespace

}  // namespace zabd::zab
