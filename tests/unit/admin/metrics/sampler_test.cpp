#include "admin/metrics/sampler.hpp"

#include "tests/catch.hpp"

#include <chrono>

namespace zabd::admin {
namespace {

using namespace std::chrono_literals;

const std::chrono::steady_clock::time_point kStart{1000s};

Reading reading(std::chrono::milliseconds since_start) {
    Reading reading;
    reading.taken = kStart + since_start;
    reading.at = WallTime{since_start.count()};
    return reading;
}

TEST_CASE("a sample tells of what happened between two readings", "[admin][sampler]") {
    auto before = reading(0ms);
    before.status.traffic = {.requests = 100, .latency_ms_sum = 500, .latency_ms_max = 40};
    before.status.zxid_applied = Zxid::of(3, 10);
    before.stats.log.syncs = 7;
    before.stats.log.sync_us_sum = 7000;
    auto now = reading(2000ms);
    now.status.traffic = {.requests = 140, .latency_ms_sum = 600, .latency_ms_max = 40};
    now.status.latency_ms_max_recent = 30;
    now.status.zxid_applied = Zxid::of(3, 30);
    now.status.outstanding = 4;
    now.status.connections = 7;
    now.status.connected_sessions = 5;
    now.status.nodes = 6;
    now.status.sessions = 7;
    now.status.watches = 8;
    now.stats.log.syncs = 9;
    now.stats.log.sync_us_sum = 19'000;
    now.stats.log.sync_us_max_recent = 9000;

    const auto sample = sample_of(before, now);
    CHECK(sample.at == WallTime{2000});
    CHECK(sample.ops == 20);
    CHECK(sample.zxid_rate == 10);
    CHECK(sample.sync_rate == 1);
    CHECK(sample.latency_avg_ms == 2.5);
    CHECK(sample.latency_max_ms == 30);
    CHECK(sample.sync_avg_us == 6000);
    CHECK(sample.sync_max_us == 9000);
    CHECK(sample.outstanding == 4);
    CHECK(sample.connections == 5);
    CHECK(sample.nodes == 6);
    CHECK(sample.sessions == 7);
    CHECK(sample.watches == 8);
}

TEST_CASE("a second without requests has no latency", "[admin][sampler]") {
    const auto sample = sample_of(reading(0ms), reading(1000ms));
    CHECK(sample.ops == 0);
    CHECK_FALSE(sample.latency_avg_ms);
    CHECK_FALSE(sample.latency_max_ms);
    CHECK_FALSE(sample.sync_avg_us);
    CHECK_FALSE(sample.sync_max_us);
}

TEST_CASE("counts that were reset meanwhile count from zero", "[admin][sampler]") {
    auto before = reading(0ms);
    before.status.traffic = {.requests = 1000, .latency_ms_sum = 9000, .latency_ms_max = 400};
    before.status.zxid_applied = Zxid::of(3, 500);
    auto now = reading(1000ms);
    now.status.traffic = {.requests = 10, .latency_ms_sum = 30, .latency_ms_max = 9};
    now.status.latency_ms_max_recent = 9;
    now.status.zxid_applied = Zxid::of(4, 2);
    const auto sample = sample_of(before, now);
    CHECK(sample.ops == 10);
    CHECK(sample.latency_avg_ms == 3);
    CHECK(sample.latency_max_ms == 9);
    CHECK(sample.zxid_rate == 2);
}

}  // namespace
}  // namespace zabd::admin
