#include "core/ensemble/revocations.hpp"

#include "tests/catch.hpp"

#include <array>

namespace zabd::core::test {

TEST_CASE("a reported session is revoked if it has ended, or has lost an ephemeral", "[core][ensemble]") {
    constexpr SessionId kIntact{1};
    constexpr SessionId kDispossessed{2};
    constexpr SessionId kEnded{3};
    session::Tracker sessions(ServerId{1}, Millis(2000));
    for (const auto session : {kIntact, kDispossessed}) sessions.open(session, Millis(4000), false);
    Revocations revocations;
    wire::TxnHeader deletion;
    deletion.zxid = Zxid{5};
    revocations.applied(deletion, std::array{kDispossessed});

    const std::array<wire::SessionTouch, 3> report{{{kIntact}, {kDispossessed}, {kEnded}}};
    const auto revoked = revocations.of(report, sessions, Zxid{9});
    REQUIRE(revoked.size() == 2);
    CHECK(revoked[0].session == kDispossessed);
    CHECK(revoked[0].zxid == Zxid{5});
    CHECK(revoked[1].session == kEnded);
    CHECK(revoked[1].zxid == Zxid{9});
}

}  // namespace zabd::core::test
