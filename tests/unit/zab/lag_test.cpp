#include "zab/lag.hpp"

#include "tests/catch.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a member that makes progress at half the speed lags ever more", "[zab][lag]") {
    Lag lag;
    for (std::uint64_t n = 1; n <= 100; ++n) lag.measure(Instant(Millis(100 * n)), {Zxid{n}, Zxid{n / 2}});
    CHECK(lag.current() == Millis(4900));
}

TEST_CASE("lag is remembered ten times as long as it was, and a minute at most", "[zab][lag]") {
    const auto [peak_ms, forgotten_ms] = GENERATE(table<int, int>({{500, 5000}, {3000, 30'000}, {100'000, 60'000}}));
    Lag lag;
    lag.measure(Instant{}, {.committed{}, .finished{}, .stalled = Millis(peak_ms)});
    CHECK(lag.recent() == Millis(peak_ms));
    lag.measure(Instant(Millis(forgotten_ms - 1000)), {});
    CHECK(lag.current() == Millis(0));
    CHECK(lag.recent() == Millis(100));
    lag.measure(Instant(Millis(forgotten_ms)), {});
    CHECK(lag.recent() == Millis(0));
}

}  // namespace
}  // namespace zabd::zab
