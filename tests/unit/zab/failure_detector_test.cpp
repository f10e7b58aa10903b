#include "zab/failure_detector.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"
#include "tests/unit/zab/test_election.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a leader that nobody connects to asks, and gives up unless a quorum backs it", "[zab][election]") {
    Bench bench;
    Voter voter(bench.replica, bench.evidence, bench.round_trips);
    FailureDetector failure_detector(bench.replica, voter, bench.unreachable);
    voter.end_role(bench.now, {.designated = ServerId{1}});
    failure_detector.begin(bench.now, voter.elect(bench.now, bench.out).value());
    const Leader leader(bench.replica, bench.hard_state, bench.members, bench.round_trips, bench.unreachable, false,
                        bench.now);

    bench.wait(WinnerSupport::kPollInterval);
    CHECK_FALSE(failure_detector.check(bench.now, leader, bench.out));
    const auto poll = std::get<SendNotification>(bench.out.back());
    CHECK(poll.to == std::vector{ServerId{2}, ServerId{3}});
    CHECK(poll.notification.zabd->asks);

    const std::int64_t followed = GENERATE(1, 3);
    bench.wait(bench.replica.options().election_timeout());
    failure_detector.on(
        bench.now, {ServerId{2},
                    {.state = wire::PeerState::kFollowing, .leader = followed, .zabd = wire::NotificationExtension{}}});
    CHECK(failure_detector.check(bench.now, leader, bench.out).has_value() == (followed != 1));
}

TEST_CASE("a ZooKeeper server that looks for a leader is left in silence until its link ends", "[zab][election]") {
    Bench bench;
    Voter voter(bench.replica, bench.evidence, bench.round_trips);
    FailureDetector failure_detector(bench.replica, voter, bench.unreachable);
    voter.end_role(bench.now, {.designated = ServerId{1}});
    failure_detector.begin(bench.now, voter.elect(bench.now, bench.out).value());
    const Leader leader(bench.replica, bench.hard_state, bench.members, bench.round_trips, bench.unreachable, false,
                        bench.now);
    const auto told = [&] {
        bench.wait(Millis(1000));
        bench.out.clear();
        (void)failure_detector.check(bench.now, leader, bench.out);
        std::set<ServerId> servers;
        for (const auto& output : bench.out)
            for (const auto server : std::get<SendNotification>(output).to) servers.insert(server);
        return servers;
    };

    failure_detector.on(bench.now, {ServerId{2}, {.state = wire::PeerState::kLooking, .leader = 1}});
    CHECK(told() == std::set{ServerId{3}});
    failure_detector.on(ElectionLink{ServerId{2}, false});
    CHECK(told() == std::set{ServerId{2}, ServerId{3}});
}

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
    CHECK_FALSE(missed.quorum_misses(now, kLeader));
    missed.on(now, says(kTwo, PeerState::kFollowing, kLeader, true));
    missed.on(now, says(kObserver, PeerState::kObserving, kLeader, true));  // has no vote
    CHECK_FALSE(missed.quorum_misses(now, kLeader));

    SECTION("a third one misses it") { missed.on(now, says(kFour, PeerState::kFollowing, kLeader, true)); }
    SECTION("a third one looks for a leader") { missed.on(now, says(kFour, PeerState::kLooking, kFour, false)); }
    SECTION("a third one follows another") { missed.on(now, says(kFour, PeerState::kFollowing, kFive, false)); }
    CHECK(missed.quorum_misses(now, kLeader));
    CHECK(missed.quorum_misses(now + PreVote::kFresh, kLeader));
    CHECK_FALSE(missed.quorum_misses(now + PreVote::kFresh + Millis(1), kLeader));

    missed.on(now, says(kTwo, PeerState::kFollowing, kLeader, false));  // it hears the leader again
    CHECK_FALSE(missed.quorum_misses(now, kLeader));
}

TEST_CASE("a ZooKeeper server that follows the leader does not miss it", "[zab]") {
    PreVote missed(kOne, Membership({kOne, kTwo, kLeader}));
    missed.on(Instant{}, says(kTwo, PeerState::kFollowing, kLeader, false, false));
    CHECK_FALSE(missed.quorum_misses(Instant{}, kLeader));
}

TEST_CASE("the others are asked ten times a second", "[zab]") {
    PreVote missed(kOne, Membership({kOne, kTwo, kLeader}));
    int asked = 0;
    for (Instant now{Millis(1)}; now < Instant{Millis(1001)}; now += Millis(10)) asked += missed.poll_due(now);
    CHECK(asked == 10);
}

}  // namespace

}  // namespace zabd::zab
