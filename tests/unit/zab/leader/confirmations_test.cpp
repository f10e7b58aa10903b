#include "zab/leader/confirmations.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a round of pings confirms only the requests that came before it", "[zab][leader]") {
    LeaderBench bench;
    auto& follower = bench.join({.server = 2, .zabd = true});
    Confirmations confirmations(bench.replica, bench.learners);
    const auto answer = [&] {
        follower.liveness().count_answer();
        confirmations.check(bench.out);
    };
    for (int i = 0; i < 3; ++i) confirmations.request(bench.out);
    CHECK(bench.count<Confirmed>() == 0);
    answer();
    CHECK(bench.count<Confirmed>() == 1);

    const bool stops = GENERATE(false, true);
    if (stops) confirmations.stop();
    answer();
    CHECK(bench.count<Confirmed>() == (stops ? 1U : 3U));
    CHECK(bench.sent() == Types(2, wire::PacketType::kPing));
}

}  // namespace
}  // namespace zabd::zab
