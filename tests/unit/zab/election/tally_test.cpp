#include "zab/election/tally.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/test_election.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("votes go with their round, and voters that have settled stay", "[zab][election]") {
    const Vote vote{3, 7, 1};
    const PeerVote leads{vote, 9, wire::PeerState::kLeading};
    Tally tally;
    tally.begin_round();
    tally.count(kTwo, {vote, 1});
    tally.note_settled(kThree, leads);
    CHECK(tally.voters_for(vote) == std::set{kTwo});
    CHECK(tally.voters_for({3, 8, 1}).empty());

    tally.join_round(4);
    CHECK(tally.voters_for(vote).empty());
    CHECK(tally.says_it_leads(Tally::Among::kSettled, kThree));
    CHECK_FALSE(tally.says_it_leads(Tally::Among::kRound, kThree));
    tally.begin_round();
    CHECK(tally.round() == 5);
    CHECK(tally.agreeing(Tally::Among::kSettled, leads).empty());
}

TEST_CASE("a voter that reports no history has looked in no round", "[zab][election]") {
    Tally tally;
    tally.note_looking(kTwo, {.zxid = 7, .round = 3});
    CHECK(tally.looked_in(kTwo) == 3);
    tally.note_looking(kTwo, {.zxid = -1, .round = 3});
    CHECK(tally.candidates().empty());
}

}  // namespace
}  // namespace zabd::zab
