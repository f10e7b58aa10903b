#include "tests/catch.hpp"
#include "tests/unit/core/ensemble.hpp"

namespace zabd::core::test {

TEST_CASE("a reconnect closes the former owner at once, and of two that wait the later one gets the session",
          "[core][ensemble][session]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader(), at = ensemble.follower();
    auto& follower = ensemble[at];
    const auto former = follower.connect();
    ensemble.delay(at, lead, true);
    const auto first = follower.reattach(former), second = follower.reattach(former);
    CHECK(follower.closed(former));
    CHECK(follower.pending(second) == 0);
    follower.core().check_invariants();

    ensemble.delay(at, lead, false);
    ensemble.pass(Millis(20));
    CHECK(follower.closed(first));
    const auto reply = follower.connect_reply(second.connection);
    REQUIRE(reply);
    CHECK(reply->session == former.id);
    CHECK(follower.create(second, "/a") == wire::ErrorCode::kOk);
    follower.core().check_invariants();
}

}  // namespace zabd::core::test
