#include "zab/leader/leader_epoch.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("an epoch is established by a quorum in which the leader's own disk counts", "[zab][leader]") {
    Bench bench;
    LeaderEpoch epoch(bench.replica, bench.hard_state, false, bench.now);
    epoch.choose(2, {});
    bench.hard_state.accept_epoch(2, {}, bench.replica.log_state(), bench.out);
    bench.finish_saves();
    epoch.promise_saved(bench.now);
    CHECK(epoch.proposed() == Bench::kHistoryEnd);
    epoch.begin_sync(bench.now);
    CHECK(epoch.proposed() == start_of(2));

    bench.hard_state.enter_epoch(2, {.last = Bench::kHistoryEnd}, bench.replica.log_state(), bench.out);
    epoch.count_newleader_ack(ServerId{2});
    CHECK_FALSE(epoch.establish());
    bench.finish_saves();
    epoch.forget(ServerId{2});
    CHECK_FALSE(epoch.establish());
    epoch.count_newleader_ack(ServerId{3});
    CHECK(epoch.establish());
    CHECK_FALSE(epoch.establish());
}

TEST_CASE("a standalone server serves at once, in the epoch of its history", "[zab][leader]") {
    const Bench bench;
    const LeaderEpoch epoch(bench.replica, bench.hard_state, true, bench.now);
    CHECK(epoch.may_serve());
    CHECK(epoch.number() == 1);
    CHECK(epoch.proposed() == Bench::kHistoryEnd);
}

}  // namespace
}  // namespace zabd::zab
