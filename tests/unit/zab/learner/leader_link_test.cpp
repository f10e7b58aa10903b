#include "zab/learner/leader_link.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a learner sends ALIVE only to a leader that does", "[zab][learner]") {
    LearnerBench bench;
    bench.wait(Millis(100));
    bench.link.send_alive(bench.now, bench.out);
    CHECK(bench.sent().empty());
    bench.link.on_alive(bench.now, wire::encoded_alive({.number = 1}), bench.out);
    bench.link.send_alive(bench.now, bench.out);
    CHECK(bench.sent() == Types{wire::PacketType::kAlive});
}

TEST_CASE("a learner that loads reports progress only if there is some", "[zab][learner]") {
    LearnerBench bench;
    bench.wait(bench.replica.options().tick);
    bench.link.report_progress(bench.now, bench.out);
    CHECK(bench.sent().empty());
    bench.link.note_activity(bench.now);
    bench.link.report_progress(bench.now, bench.out);
    CHECK(bench.sent() == Types{wire::PacketType::kPing});
}

}  // namespace
}  // namespace zabd::zab
