#include "zab/election/missed_leader.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/test_election.hpp"

namespace zabd::zab {
namespace {

using wire::PeerState;

constexpr ServerId kLeader{3}, kFive{5}, kObserver{6};

ElectionMessage says(ServerId from, PeerState state, ServerId leader, bool misses, bool zabd = true) {
    wire::Notification received{.state = state, .leader = static_cast<std::int64_t>(leader)};
    if (zabd) received.zabd = wire::NotificationExtension{.misses_leader = misses};
    return {from, received};
}

TEST_CASE("a leader is missed by a quorum only if enough voters say so at the same time", "[zab]") {
    const Instant now{Millis(5000)};
    PreVote missed(kOne, Membership({kOne, kTwo, kLeader, kFour, kFive}, {kObserver}));
    CHECK_FALSE(missed.by_quorum(now, kLeader));
    missed.on(now, says(kTwo, PeerState::kFollowing, kLeader, true));
    missed.on(now, says(kObserver, PeerState::kObserving, kLeader, true));  // has no vote
    CHECK_FALSE(missed.by_quorum(now, kLeader));

    SECTION("a third one misses it") { missed.on(now, says(kFour, PeerState::kFollowing, kLeader, true)); }
    SECTION("a third one looks for a leader") { missed.on(now, says(kFour, PeerState::kLooking, kFour, false)); }
    SECTION("a third one follows another") { missed.on(now, says(kFour, PeerState::kFollowing, kFive, false)); }
    CHECK(missed.by_quorum(now, kLeader));
    CHECK(missed.by_quorum(now + PreVote::kFresh, kLeader));
    CHECK_FALSE(missed.by_quorum(now + PreVote::kFresh + Millis(1), kLeader));

    missed.on(now, says(kTwo, PeerState::kFollowing, kLeader, false));  // it hears the leader again
    CHECK_FALSE(missed.by_quorum(now, kLeader));
}

TEST_CASE("a ZooKeeper server that follows the leader does not miss it", "[zab]") {
    PreVote missed(kOne, Membership({kOne, kTwo, kLeader}));
    missed.on(Instant{}, says(kTwo, PeerState::kFollowing, kLeader, false, false));
    CHECK_FALSE(missed.by_quorum(Instant{}, kLeader));
}

TEST_CASE("the others are asked ten times a second", "[zab]") {
    PreVote missed(kOne, Membership({kOne, kTwo, kLeader}));
    int asked = 0;
    for (Instant now{Millis(1)}; now < Instant{Millis(1001)}; now += Millis(10)) asked += missed.asks(now);
    CHECK(asked == 10);
}

}  // namespace
}  // namespace zabd::zab
