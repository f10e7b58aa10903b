#include "zab/leader/learner_liveness.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a pause of the leader is no silence of its learner", "[zab][leader]") {
    Bench bench;
    LearnerLiveness liveness(bench.replica, LinkId{2}, bench.now);
    liveness.introduce({.zabd = true});
    bench.replica.advance_uptime(bench.now += Millis(5000));
    CHECK(liveness.heard_within(bench.now, Millis(10'000)));
    bench.wait(bench.replica.options().silence);
    CHECK_FALSE(liveness.heard_within(bench.now, Millis(10'000)));
}

TEST_CASE("an answer that came before a ping does not answer it", "[zab][leader]") {
    const Bench bench;
    LearnerLiveness liveness(bench.replica, LinkId{2}, bench.now);
    liveness.count_answer();
    liveness.count_ping();
    CHECK_FALSE(liveness.has_answered(1));
    liveness.count_answer();
    CHECK(liveness.has_answered(1));
}

}  // namespace
}  // namespace zabd::zab
