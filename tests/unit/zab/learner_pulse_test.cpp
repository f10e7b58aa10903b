#include "zab/leader/learner_pulse.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a pause of the leader is no silence of its learner", "[zab][leader]") {
    Bench bench;
    LearnerPulse pulse(bench.replica, LinkId{2}, bench.now);
    pulse.introduce({.knows_alive = true});
    bench.replica.live_until(bench.now += Millis(5000));
    CHECK(pulse.heard_within(bench.now, Millis(10'000)));
    bench.wait(bench.replica.options().silence);
    CHECK_FALSE(pulse.heard_within(bench.now, Millis(10'000)));
}

TEST_CASE("an answer that came before a ping does not answer it", "[zab][leader]") {
    const Bench bench;
    LearnerPulse pulse(bench.replica, LinkId{2}, bench.now);
    pulse.count_answer();
    pulse.count_ping();
    CHECK_FALSE(pulse.has_answered(1));
    pulse.count_answer();
    CHECK(pulse.has_answered(1));
}

}  // namespace
}  // namespace zabd::zab
