#include "tests/catch.hpp"
#include "tests/unit/core/ensemble.hpp"

namespace zabd::core::test {

TEST_CASE("a member that returns resumes the sessions that are still its own, and takes back none that has moved",
          "[core][ensemble][failover]") {
    auto options = default_options();
    options.hold_max = Millis(30'000);
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    const auto at = ensemble.follower();
    auto& follower = ensemble[at];
    auto& leader = ensemble[ensemble.leader()];
    const auto stays = follower.connect(40'000), moves = follower.connect(40'000);
    ensemble.isolate(at);
    follower.ask(stays, 1, wire::OpCode::kCreate, Server::create_request("/stays"));
    follower.ask(moves, 1, wire::OpCode::kCreate, Server::create_request("/late"));
    const auto moved = leader.reattach(moves);
    REQUIRE(moved.id == moves.id);

    ensemble.rejoin(at);
    REQUIRE(ensemble.await([&] { return follower.pending(stays) == 1; }));
    CHECK(follower.next(stays).header.error == wire::ErrorCode::kOk);
    CHECK(follower.closed(moves));
    CHECK_FALSE(leader.closed(moved));
    CHECK_FALSE(leader.data_of(moved, "/late"));
}

}  // namespace zabd::core::test
