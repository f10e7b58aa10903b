#include "zab/election/ranking.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/test_election.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a preference decides only between equal histories, and only for a second", "[zab][election]") {
    const Membership membership({kOne, kTwo, kThree});
    Ranking ranking(membership);
    ranking.begin(Instant{});
    ranking.note(kOne, {.priority = 9});
    ranking.note(kThree, {.has_disk_space = false, .priority = 10});
    CHECK(ranking.beats({1, 7, 1}, {2, 7, 1}));
    CHECK(ranking.beats({2, 7, 1}, {3, 7, 1}));
    CHECK(ranking.beats({3, 8, 1}, {1, 7, 1}));
    CHECK(ranking.beats({3, 7, 2}, {1, 8, 1}));
    CHECK_FALSE(ranking.beats({4, 9, 9}, {1, 7, 1}));  // no voter

    CHECK_FALSE(ranking.expire(Instant(Millis(999))));
    CHECK(ranking.expire(Instant(Millis(1000))));
    CHECK(ranking.beats({3, 7, 1}, {1, 7, 1}));
}

TEST_CASE("distance counts after history and priority, and before the id", "[zab][election]") {
    const Membership membership({kOne, kTwo, kThree});
    Ranking ranking(membership);
    ranking.begin(Instant{});
    ranking.note(kTwo, {.priority = 1, .remoteness = 15});
    ranking.note(kThree, {.remoteness = 7});
    CHECK(ranking.beats({1, 7, 1}, {3, 7, 1}));
    CHECK(ranking.beats({2, 7, 1}, {1, 7, 1}));
    CHECK(ranking.beats({3, 8, 1}, {1, 7, 1}));
}

}  // namespace
}  // namespace zabd::zab
