#include "admin/figures/proposal_times.hpp"

#include "tests/catch.hpp"

#include <chrono>

namespace zabd::admin {
namespace {

using namespace std::chrono_literals;

TEST_CASE("a learner lags since the first proposal that it has not acknowledged", "[admin][members]") {
    ProposalTimes times;
    const ProposalTimes::Clock::time_point start{1h};
    CHECK(times.lag(start, Zxid{}) == 0ms);
    times.note(start, Zxid::of(1, 5));
    times.note(start + 100ms, Zxid::of(1, 5));
    times.note(start + 200ms, Zxid::of(1, 9));
    times.note(start + 300ms, Zxid::of(1, 12));
    const auto now = start + 1s;
    CHECK(times.lag(now, Zxid::of(1, 12)) == 0ms);
    CHECK(times.lag(now, Zxid::of(1, 10)) == 700ms);
    CHECK(times.lag(now, Zxid::of(1, 5)) == 800ms);
    CHECK(times.lag(now, Zxid::of(1, 1)) == 1000ms);
    times.note(now, Zxid::of(1, 8));  // another's history has taken the place of ours
    CHECK(times.lag(now + 50ms, Zxid::of(1, 7)) == 50ms);
}

TEST_CASE("the times of proposals are bounded", "[admin][members]") {
    ProposalTimes times;
    const ProposalTimes::Clock::time_point start{1h};
    for (std::uint32_t n = 1; n <= 2 * ProposalTimes::kTimesMax; ++n) times.note(start + n * 1ms, Zxid::of(1, n));
    const auto kept = std::chrono::milliseconds(ProposalTimes::kTimesMax);
    CHECK(times.lag(start + 2 * kept, Zxid{}) == kept - 1ms);
}

}  // namespace
}  // namespace zabd::admin
