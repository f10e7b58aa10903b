#include "server/policy/feed_reach.hpp"

#include "tests/catch.hpp"

#include <chrono>
#include <cstdint>

using namespace zabd;
using namespace zabd::server;

namespace {

constexpr std::uint64_t kGibibyte = std::uint64_t{1} << 30;

/// A server with the default limits, whose ticks are 100 ms apart.
struct ReachingLog {
    storage::LogReach run(std::chrono::seconds time, std::uint32_t writes_per_second) {
        storage::LogReach last;
        for (const auto end = facts.now + time; facts.now < end;) {
            facts.now += Millis(100);
            facts.logged.value += writes_per_second / 10;
            last = reach.advance({}, facts);
        }
        return last;
    }
    [[nodiscard]] std::uint64_t kept(const storage::LogReach& kept) const {
        return facts.logged.value - kept.after.value;
    }

    FeedReach::Facts facts{.logged = Zxid::of(1, 500), .spare_bytes = 100 * kGibibyte};
    FeedReach reach{Zxid::of(1, 7), facts.logged};
};

}  // namespace

TEST_CASE("feeds reach five minutes back, or 350,000 transactions", "[server][policy]") {
    struct Case {
        std::uint32_t writes_per_second;
        std::uint64_t kept;
    };
    const auto c = GENERATE(values<Case>({{10, 3000}, {1000, 300'000}, {1100, 330'000}, {100'000, 350'000}}));
    CAPTURE(c.writes_per_second);
    ReachingLog log;
    log.run(std::chrono::minutes(6), c.writes_per_second);
    for (int second = 0; second < 12; ++second) {
        const auto kept = log.kept(log.run(std::chrono::seconds(1), c.writes_per_second));
        CHECK(kept >= c.kept);
        CHECK(kept <= c.kept + 2 * c.writes_per_second);
    }
}

TEST_CASE("the log that a start finds is kept for five minutes, and an idle server keeps none", "[server][policy]") {
    ReachingLog log;
    CHECK(log.run(std::chrono::seconds(300), 0).after == Zxid::of(1, 7));
    CHECK(log.kept(log.run(std::chrono::seconds(2), 0)) == 0);
    log.run(std::chrono::seconds(10), 1000);
    CHECK(log.kept(log.run(std::chrono::seconds(290), 0)) == 10'000);
    CHECK(log.kept(log.run(std::chrono::seconds(12), 0)) == 0);
}

TEST_CASE("the reach counts transactions across epochs and truncations", "[server][policy]") {
    ReachingLog log;
    log.run(std::chrono::seconds(10), 20'000);
    log.facts.logged.value -= 50;
    log.run(std::chrono::seconds(2), 0);
    log.facts.logged = Zxid::of(3, 0);
    CHECK(log.run(std::chrono::seconds(5), 20'000).after == Zxid::of(1, 7));
    const auto after = log.run(std::chrono::seconds(10), 20'000).after;
    CHECK(after > Zxid::of(1, 120'000));
    CHECK(after <= Zxid::of(1, 150'500));
}

TEST_CASE("the log for feeds leaves half of the disk's spare space, and 2 GiB", "[server][policy]") {
    struct Case {
        std::uint64_t spare_bytes;
        std::uint64_t log_bytes;
        std::uint64_t bytes_max;
    };
    const auto c = GENERATE(values<Case>({
        {100 * kGibibyte, 0, 5 * kGibibyte / 2},
        {4 * kGibibyte, 0, kGibibyte},
        {3 * kGibibyte, kGibibyte, kGibibyte},  // the same disk, once the log has grown
        {2 * kGibibyte, 2 * kGibibyte, 0},
        {0, kGibibyte, 0},
    }));
    CAPTURE(c.spare_bytes, c.log_bytes);
    ReachingLog log;
    log.facts.spare_bytes = c.spare_bytes;
    log.facts.log_bytes = c.log_bytes;
    CHECK(log.run(std::chrono::seconds(1), 1000).bytes_max == c.bytes_max);
}
