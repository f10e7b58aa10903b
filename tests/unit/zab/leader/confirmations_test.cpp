#include "zab/leader/confirmations.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("confirmations overlap, and a ping confirms only the requests that came before it", "[zab][leader]") {
    LeaderBench bench;
    auto& follower = bench.join({.server = 2, .zabd = true});
    Confirmations confirmations(bench.replica, bench.learners);
    const auto answer = [&] {
        follower.liveness().count_answer();
        confirmations.check(bench.out);
    };

    follower.ping(bench.out);
    for (int i = 0; i < 3; ++i) confirmations.request(LinkId::kNone, bench.out);
    CHECK(bench.sent() == Types(4, wire::PacketType::kPing));
    answer();
    CHECK(bench.count<Confirmed>() == 0);
    answer();
    CHECK(bench.count<Confirmed>() == 1);

    const bool stops = GENERATE(false, true);
    if (stops) confirmations.stop();
    answer();
    CHECK(bench.count<Confirmed>() == (stops ? 1U : 2U));
}

TEST_CASE("a voter that asks counts for its own request only", "[zab][leader]") {
    LeaderBench bench;
    const auto link = bench.join({.server = 2, .zabd = true}).link();
    Confirmations confirmations(bench.replica, bench.learners);
    confirmations.request(LinkId::kNone, bench.out);
    bench.out.clear();

    confirmations.request(link, bench.out);
    REQUIRE(bench.out.size() == 1);
    CHECK(std::get<Confirmed>(bench.out.front()).asker == link);
}

}  // namespace
}  // namespace zabd::zab
