#include "zab/ensemble_id.hpp"

#include "tests/catch.hpp"
#include "wire/ensemble_key.hpp"

using namespace zabd;
using namespace zabd::zab;

TEST_CASE("what a founder was fed, and never had to its end, is of no ensemble", "[zab][ensemble_id]") {
    HardState state;
    wire::mark_as_new(state.secret);
    state.accepted_epoch = 2;
    REQUIRE(founder(state));
    const Zxid fed(0x20000000d);
    CHECK(ensemble_id(state, Zxid{}) != 0);
    CHECK(ensemble_id(state, fed) == 0);  // else it keeps apart from the ensemble that fed it, for ever
    state.has_history = true;
    state.current_epoch = 2;
    CHECK(ensemble_id(state, fed) != 0);
}

TEST_CASE("an ensemble without an id and a restored member keep apart", "[zab][ensemble_id]") {
    const auto said = [](std::uint64_t ensemble, std::int64_t epoch, std::int64_t zxid = 1) {
        return wire::Notification{.zxid = zxid, .epoch = epoch, .zabd = wire::NotificationExtension{ensemble}};
    };
    CHECK(foreign(0, 1010, said(77, 2000)));  // of a backup from epoch 990
    CHECK(foreign(77, 2000, said(0, 1010)));
    CHECK_FALSE(foreign(0, 3, said(77, 40)));        // we were away
    CHECK_FALSE(foreign(77, 2000, said(0, 3, -1)));  // it has moved its data to quarantine
}
