#include "storage/log/commit_delay.hpp"

#include "tests/catch.hpp"

namespace zabd::storage {
namespace {

/// How many of 100,000 records wait, if one wait in `vain_every` finds no second record.
int commit_waits(CommitDelay& delay, int vain_every) {
    int waits = 0;
    for (int record = 0; record < 100'000; ++record)
        if (delay.begin()) delay.end(++waits % vain_every != 0);
    return waits;
}

TEST_CASE("records wait for a second one only while it usually comes", "[storage][commit_delay]") {
    CommitDelay delay;
    CHECK(commit_waits(delay, 1) < 120);
    CHECK(commit_waits(delay, 20) > 98'000);
    CHECK(commit_waits(delay, 2) < 300);
}

TEST_CASE("pairs of records share an fsync again soon after one pair has not", "[storage][commit_delay]") {
    CommitDelay delay;
    int shared = 0;
    for (int pair = 0; pair < 1'000; ++pair) {
        const bool joined = delay.begin() && pair % 50 != 0;
        if (delay.waiting()) delay.end(joined);
        if (!joined && delay.begin()) delay.end(false);  // nothing follows the second record until it commits
        shared += joined ? 1 : 0;
    }
    CHECK(shared > 950);
}

TEST_CASE("the commit delay follows the disk, up to a millisecond", "[storage][commit_delay]") {
    using namespace std::chrono_literals;
    CHECK(CommitDelay::length(100us) == 400us);
    CHECK(CommitDelay::length(8ms) == 1ms);
}

}  // namespace
}  // namespace zabd::storage
