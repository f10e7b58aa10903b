#include "zab/leader/learners.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("only a voter that has ACKed NEWLEADER is heard", "[zab][leader]") {
    LeaderBench bench;
    const auto link = bench.join({.server = 2, .zabd = true}).link();
    bench.connect({.server = 3, .zabd = true});
    CHECK(bench.learners.hears_quorum(bench.now, Millis(0)));
    CHECK(bench.learners.why_partitioned(bench.now) == "lost the quorum: not heard: server=3");
    CHECK(bench.learners.absent().empty());

    CHECK(bench.learners.remove(link).has_value());
    CHECK_FALSE(bench.learners.hears_quorum(bench.now, Millis(0)));
    CHECK(bench.learners.absent() == std::vector{ServerId{2}});
}

TEST_CASE("an ensemble is mixed until every member is there and is zabd", "[zab][leader]") {
    LeaderBench bench;
    bench.join({.server = 2, .zabd = true, .mixed = true});
    CHECK(bench.replica.hard_state().mixed());
    bench.join({.server = 3, .zabd = true});
    CHECK_FALSE(bench.replica.hard_state().mixed());
}

TEST_CASE("the successor is near a quorum, unless priorities or ZooKeeper say otherwise", "[zab][leader]") {
    const auto priority = GENERATE(as<std::uint8_t>{}, 0, 1);
    const bool mixed = GENERATE(false, true);
    LeaderBench bench;
    bench.join({.server = 2, .zabd = true});
    bench.join({.server = 3, .zabd = true, .priority = priority});
    bench.hard_state.set_mixed(mixed, bench.replica.log_state(), bench.out);
    bench.round_trips.on_report(bench.now, ServerId{2}, wire::ReportTiming{.round_trips = {{1, 2}}});
    bench.round_trips.on_report(bench.now, ServerId{3}, wire::ReportTiming{.round_trips = {{1, 70}}});
    CHECK(bench.learners.best_successor(0) == (priority != 0 || mixed ? ServerId{3} : ServerId{2}));
}

}  // namespace
}  // namespace zabd::zab
