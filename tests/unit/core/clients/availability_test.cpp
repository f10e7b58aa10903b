#include "tests/catch.hpp"
#include "tests/unit/core/ensemble.hpp"

namespace zabd::core::test {

TEST_CASE("a client waits while its follower has no news, and goes on with the next confirmation",
          "[core][ensemble][lease]") {
    auto options = default_options();
    options.zab.silence = Millis(10'000);
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader(), at = ensemble.follower();
    auto& follower = ensemble[at];
    const auto brief = follower.connect(4000), patient = follower.connect(40'000);
    ensemble.pass(Millis(20));
    ensemble.delay(lead, at, true);
    ensemble.pass(Millis(1100));
    for (const auto& session : {brief, patient})
        follower.ask(session, 1, wire::OpCode::kExists, wire::ReadRequest{"/", false});
    CHECK(follower.pending(brief) == 0);
    CHECK(follower.pending(patient) == 1);
    ensemble.delay(lead, at, false);
    CHECK(ensemble.await([&] { return follower.pending(brief) == 1; }, Millis(1000)));
}

}  // namespace zabd::core::test
