#include "zab/leader/slow_commits.hpp"

#include "tests/catch.hpp"

namespace zabd::zab {
namespace {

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
