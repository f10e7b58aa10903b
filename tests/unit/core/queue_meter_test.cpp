#include "core/queue_meter.hpp"

#include "tests/catch.hpp"
#include "wire/jute.hpp"
#include "wire/txns.hpp"

namespace zabd::core {

TEST_CASE("a sampled transaction has its ages, whether the commit or the disk is first", "[core][queue_meter]") {
    const bool commit_first = GENERATE(false, true);
    const auto zxid = Zxid::of(1, 2);
    QueueMeter meter;
    const auto at = [&](int ms) { meter.set_time({Instant{Millis(ms)}, WallTime{1000 + ms}}); };
    at(3);
    meter.sample(zxid, wire::encoded(wire::TxnHeader{.zxid = zxid, .time_ms = 1000}), true);
    meter.durable(Zxid::of(1, 1), 2);
    at(10);
    commit_first ? meter.committed(zxid, true) : meter.durable(zxid, 1);
    CHECK_FALSE(meter.wants_sample());
    at(30);
    commit_first ? meter.durable(zxid, 1) : meter.committed(zxid, true);
    CHECK(meter.wants_sample());

    const auto& stats = meter.stats();
    CHECK(stats.age_received.sum == 3);
    CHECK(stats.age_committed.sum == (commit_first ? 10U : 30U));
    CHECK(stats.age_durable.sum == (commit_first ? 30U : 10U));
    CHECK(stats.log_wait.sum == stats.age_durable.sum - 3);
}

TEST_CASE("a request's waits are measured from its arrival and from its commit", "[core][queue_meter]") {
    QueueMeter meter;
    const auto at = [&](int ms) { meter.set_time({Instant{Millis(ms)}, WallTime{}}); };
    at(5);
    meter.write_admitted(Instant{Millis(1)});
    meter.committed(Zxid::of(1, 1), true);
    meter.committed(Zxid::of(1, 2), false);
    at(7);
    meter.applied(true);
    meter.read_released(Instant{Millis(2)});
    at(8);
    meter.applied(false);

    const auto& stats = meter.stats();
    CHECK(stats.write_admission.sum == 4);
    CHECK(stats.own_apply_wait.sum == 2);
    CHECK(stats.read_wait.sum == 5);
    CHECK(stats.other_apply_wait.sum == 3);
}

}  // namespace zabd::core
