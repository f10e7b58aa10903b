#include "zab/election/peer_members.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/test_election.hpp"

namespace zabd::zab {
namespace {

ElectionMessage vote_with_three_lines() {
    return {kTwo,
            {.leader = 2,
             .zxid = 5,
             .config = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nversion=0",
             .zabd = wire::NotificationExtension{}}};
}

TEST_CASE("a leader with one voter less is elected by its own quorum", "[zab][election]") {
    const Membership four({kOne, kTwo, kThree, kFour});
    PeerMembers members(kFour, four);
    members.on({}, vote_with_three_lines(), "");
    CHECK(members.elect({kTwo, kThree}, kTwo));
    CHECK_FALSE(members.elect({kTwo, kThree}, kThree));
    CHECK_FALSE(members.elect({kTwo, kFour}, kTwo));
    CHECK(members.unlisted({}) == std::set{kFour});
    CHECK(members.unlisted(Instant(Millis(1))).empty());
}

TEST_CASE("a new voter is not needed for an election while it is empty", "[zab][election]") {
    const Membership four({kOne, kTwo, kThree, kFour});
    PeerMembers members(kThree, four);
    members.on({}, vote_with_three_lines(), "");
    const bool empty = GENERATE(false, true);
    members.on({}, {kFour, {.leader = 4, .zxid = empty ? -1 : 5, .epoch = empty ? 0 : 1}}, "");
    CHECK(members.elect({kTwo, kThree}, kThree) == empty);
}

TEST_CASE("a leader with one voter more is joined without hearing that voter", "[zab][election]") {
    const Membership four({kOne, kTwo, kThree, kFour});
    PeerMembers members(kFour, four);
    auto vote = vote_with_three_lines();
    vote.notification.config.insert(0, "server.4=d:1:2\nserver.5=e:1:2\n");
    members.on({}, vote, "");
    CHECK_FALSE(members.elect({kOne, kTwo}, kTwo));
    vote.notification.state = wire::PeerState::kLeading;
    vote.notification.zabd->established = GENERATE(false, true);
    members.on({}, vote, "");
    CHECK(members.elect({kOne, kTwo}, kTwo));
    CHECK_FALSE(members.elect({kTwo}, kTwo));
}

TEST_CASE("a better candidate concedes to a winner that an unheard voter has elected", "[zab][election]") {
    TestElection test(Membership({kOne, kTwo, kThree, kFour}));
    test.begin(Zxid{6});
    auto vote = vote_with_three_lines().notification;
    vote.config.insert(0, "server.4=d:1:2\nserver.5=e:1:2\n");
    vote.round = 1;
    const auto hear_of_winner = [&] {
        vote.state = wire::PeerState::kLeading;
        test.hear(kTwo, vote);
        vote.state = wire::PeerState::kFollowing;
        test.hear(kThree, vote);
    };
    hear_of_winner();
    CHECK_FALSE(test.election.winner());
    test.wait(Millis(1100));
    hear_of_winner();
    CHECK(test.election.winner() == kTwo);
}

TEST_CASE("one of two new voters takes no history from a leader that lists neither", "[zab][election]") {
    const Membership five({kOne, kTwo, kThree, kFour, ServerId{5}});
    PeerMembers members(kFour, five);
    members.on({}, vote_with_three_lines(), "");
    CHECK_FALSE(members.elect({kOne, kTwo, kThree}, kTwo));
}

}  // namespace
}  // namespace zabd::zab
