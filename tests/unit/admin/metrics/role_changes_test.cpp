#include "admin/metrics/role_changes.hpp"

#include "tests/catch.hpp"

namespace zabd::admin {

TEST_CASE("the last changes of role are kept, newest first", "[admin][roles]") {
    RoleChanges changes;
    CHECK(changes.newest_first().empty());
    constexpr Epoch kMore = 3;
    for (Epoch epoch = 1; epoch <= RoleChanges::kKeptMax + kMore; ++epoch) {
        const core::ServerRole role{core::ServerState::kLeading, ServerId{1}, epoch};
        changes.on_event({core::Event::Kind::kRole, SessionId::kNone, {}, "leading", role}, WallTime{epoch});
    }
    changes.on_event({core::Event::Kind::kPeer, SessionId::kNone, {}, "a link broke"}, WallTime{1});
    const auto kept = changes.newest_first();
    REQUIRE(kept.size() == RoleChanges::kKeptMax);
    CHECK(kept.front().role.epoch == RoleChanges::kKeptMax + kMore);
    CHECK(kept.back().role.epoch == kMore + 1);
    CHECK(kept.back().at == WallTime{kMore + 1});
    CHECK(kept.back().detail == "leading");
}

}  // namespace zabd::admin
