#include "zab/election/kin.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/booth.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a server of another ensemble is foreign only to one with records", "[zab][election]") {
    const Membership membership({kOne, kTwo, kThree});
    NewEnsemble heard(kOne, membership);
    heard.on(Instant{},
             {kTwo, {.leader = 2, .zxid = 9, .epoch = 1, .zabd = wire::NotificationExtension{.ensemble = 22}}});
    Kin kin(heard);
    kin.begin({.ensemble = 11}, 1, false);
    CHECK(kin.may_elect({2, 9, 1}, {1, 0, 1}));
    kin.begin({.ensemble = 11}, 1, true);
    CHECK_FALSE(kin.may_elect({2, 9, 1}, {1, 7, 1}));
    CHECK_FALSE(kin.foreign(kThree));

    std::vector<Output> out;
    for (const int minute : {0, 9, 10}) kin.report(Instant(Millis(minute * 60'000)), kTwo, out);
    CHECK(out.size() == 2);
}

}  // namespace
}  // namespace zabd::zab
