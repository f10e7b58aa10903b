#include "zab/failure_detector.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a leader that nobody connects to asks, and gives up unless a quorum backs it", "[zab][election]") {
    Bench bench;
    Voter voter(bench.replica);
    FailureDetector failure_detector(bench.replica, voter);
    voter.end_role(bench.now, {.designated = ServerId{1}});
    failure_detector.begin(bench.now, voter.elect(bench.now, bench.out).value());
    const Leader leader(bench.replica, false, bench.now);

    bench.wait(WinnerSupport::kPollInterval);
    CHECK_FALSE(failure_detector.check(bench.now, leader, bench.out));
    const auto question = std::get<SendNotification>(bench.out.back());
    CHECK(question.to == std::vector{ServerId{2}, ServerId{3}});
    CHECK(question.notification.zabd->asks);

    const std::int64_t followed = GENERATE(1, 3);
    bench.wait(bench.replica.options().election_timeout());
    failure_detector.on(
        bench.now, {ServerId{2},
                    {.state = wire::PeerState::kFollowing, .leader = followed, .zabd = wire::NotificationExtension{}}});
    CHECK(failure_detector.check(bench.now, leader, bench.out).has_value() == (followed != 1));
}

TEST_CASE("a ZooKeeper server that looks for a leader is left in silence until its link ends", "[zab][election]") {
    Bench bench;
    Voter voter(bench.replica);
    FailureDetector failure_detector(bench.replica, voter);
    voter.end_role(bench.now, {.designated = ServerId{1}});
    failure_detector.begin(bench.now, voter.elect(bench.now, bench.out).value());
    const Leader leader(bench.replica, false, bench.now);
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

}  // namespace
}  // namespace zabd::zab
