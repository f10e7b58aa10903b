#include "storage/log/sync_pacer.hpp"

#include "tests/catch.hpp"

#include <algorithm>

using namespace std::chrono_literals;
using zabd::storage::SyncPacer;

namespace {

/// A writer that always has work, on a disk that allows `quota` syncs in every 100 ms.
struct RationedDisk {
    struct Seen {
        int syncs = 0;
        SyncPacer::Duration stalled{};
        SyncPacer::Duration pause_max{};
    };
    Seen run(SyncPacer::Duration time) {
        Seen seen;
        for (const auto end = now + time; now < end; ++seen.syncs) {
            const auto began = now;
            if (now < period_end && used == quota) now = period_end;
            if (now >= period_end) {
                period_end += 100ms;
                used = 0;
            }
            seen.stalled += now - began;
            now += usual;
            ++used;
            const auto pause =
                pacer.pause_after({.ended = now, .took = now - began, .records = records, .large = large});
            seen.pause_max = std::max(seen.pause_max, pause);
            now += pause;
        }
        return seen;
    }

    int quota = 300;
    SyncPacer::Duration usual = 200us;
    std::size_t records = 3;
    bool large = false;

    SyncPacer pacer;
    SyncPacer::Duration now{};
    SyncPacer::Duration period_end{};
    int used = 0;
};

}  // namespace

TEST_CASE("paced syncs use most of a quota, and seldom stall", "[storage][sync_pacer]") {
    RationedDisk disk;
    const auto seen = disk.run(30s);
    CHECK(seen.stalled < 500ms);  // 12 s without pauses
    CHECK(seen.syncs > 300 * disk.quota * 8 / 10);

    disk.quota = 1000;
    disk.run(10s);
    CHECK(disk.run(1s).pause_max == 0s);
}

TEST_CASE("syncs are spaced by a millisecond at most", "[storage][sync_pacer]") {
    RationedDisk disk;
    disk.quota = 60;
    CHECK(disk.run(5s).pause_max == 1ms - disk.usual);
}

TEST_CASE("there is no pause where it would not help", "[storage][sync_pacer]") {
    RationedDisk disk;
    SECTION("within the quota") { disk.quota = 1000; }
    SECTION("a slow disk") { disk.usual = 8ms; }
    SECTION("a lone writer") { disk.records = 1; }
    SECTION("large batches") { disk.large = true; }
    CHECK(disk.run(5s).pause_max == 0s);
}

TEST_CASE("stalls that take little of the time cause no pause", "[storage][sync_pacer]") {
    SyncPacer pacer;
    SyncPacer::Duration now{};
    for (int i = 1; i < 10'000; ++i) {
        const auto took = i % 1000 == 0 ? 5000us : 300us;
        REQUIRE(pacer.pause_after({.ended = now += took, .took = took, .records = 3}) == 0s);
    }
}
