#include "zab/ensemble_id.hpp"

#include "tests/catch.hpp"
#include "wire/ensemble_key.hpp"

using namespace zabd;
using namespace zabd::zab;

TEST_CASE("what a founder was fed, and never had to its end, is of no ensemble", "[zab][ensemble_id]") {
    HardState state;
    wire::mark_as_new(state.secret);
    state.accepted_epoch = 2;
    REQUIRE(is_founder(state));
    const Zxid fed(0x20000000d);
    CHECK(ensemble_id(state, Zxid{}) != 0);
    CHECK(ensemble_id(state, fed) == 0);  // else it keeps apart from the ensemble that fed it, for ever
    state.has_history = true;
    state.current_epoch = 2;
    CHECK(ensemble_id(state, fed) != 0);
}

TEST_CASE("an ensemble without an id and a restored member keep apart", "[zab][ensemble_id]") {
    const auto received = [](std::uint64_t ensemble, std::int64_t epoch, std::int64_t zxid = 1) {
        return wire::Notification{.zxid = zxid, .epoch = epoch, .zabd = wire::NotificationExtension{ensemble}};
    };
    const auto foreign = [](std::uint64_t own, std::int64_t epoch, const wire::Notification& other) {
        return match_history({.ensemble = own}, epoch, other) == HistoryMatch::kForeign;
    };
    CHECK(foreign(0, 1010, received(77, 2000)));  // of a backup from epoch 990
    CHECK(foreign(77, 2000, received(0, 1010)));
    CHECK_FALSE(foreign(0, 3, received(77, 40)));        // we were away
    CHECK_FALSE(foreign(77, 2000, received(0, 3, -1)));  // it has moved its data to quarantine
}

TEST_CASE("a migrated history gets the number of its key, once no ZooKeeper server is a member", "[zab][ensemble_id]") {
    const auto last = Zxid::of(3, 5);
    HardState state{.accepted_epoch = 3, .current_epoch = 3, .has_history = true, .mixed_until = kZxidUnknown};
    state.secret.back() = 77;
    CHECK(id_to_assign(state, last) == HistoryId::kNone);
    state.mixed_until = GENERATE(Zxid{}, Zxid::of(2, 9));  // all were migrated at once, or one by one
    CHECK(id_to_assign(state, last) == HistoryId{77});
    const auto for_older_versions = ensemble_id(state, last);
    state.lineage.id = HistoryId{77};
    CHECK(id_to_assign(state, last) == HistoryId::kNone);
    CHECK(ensemble_id(state, last) == for_older_versions);
}

TEST_CASE("cluster IDs tell the same history from a sibling and from a foreign one", "[zab][ensemble_id]") {
    using enum HistoryMatch;
    constexpr HistoryId kOurs{11}, kOther{12}, kNone{};
    struct Case {
        const char* name;
        HistoryIdentity own;
        std::uint64_t ensemble;
        HistoryId history;
        HistoryMatch expected;
    };
    const auto c = GENERATE_COPY(values<Case>({
        {"migrated, and an ensemble that formed without us", {0, kOurs, 11}, 77, kNone, kForeign},
        {"still mixed, and an ensemble that formed without us", {0, kNone, 11}, 77, kNone, kForeign},
        {"mixed, and a member that was away all that time", {0, kNone, 77}, 77, kNone, kSame},
        {"two migrated ensembles", {0, kOurs, 11}, 0, kOther, kForeign},
        {"migrated, and a member that has no id yet", {0, kOurs, 11}, 0, kNone, kSame},
        {"migrated, and a member that joined afterwards", {0, kOurs, 11}, 1, kOurs, kSame},
        {"one backup, restored twice", {77, kOurs, 77}, 77, kOther, kForeign},
        {"the same, before we have logged anything", {77, kOurs, 77, true}, 77, kOther, kSibling},
        {"another backup, before we have logged anything", {77, kOurs, 77, true}, 78, kOther, kForeign},
    }));
    CAPTURE(c.name);
    const wire::NotificationExtension other{.ensemble = c.ensemble, .history = c.history};
    CHECK(match_history(c.own, 3, {.zxid = 1, .epoch = 3, .zabd = other}) == c.expected);
}
