#include "tests/catch.hpp"
#include "tests/sim/checkers/transitions.hpp"
#include "tests/sim/world.hpp"

namespace zabd::sim {

TEST_CASE("the simulator sends every kind of input", "[steps]") {
    decltype(Stage::inputs_sent) sent;
    for (const auto& by_driver : {core::Input(core::TimeIs{}), core::Input(core::TimeSpent{})})
        sent.set(by_driver.index());
    for (std::uint64_t seed = 1; seed <= 200 && !sent.all(); ++seed) {
        World world({.seed = seed,
                     .voters = 3,
                     .reconfigures = seed % 4 == 0,
                     .crowded = seed % 4 == 1,
                     .feeds = seed % 4 == 2});
        world.run();
        sent |= world.stage().inputs_sent;
    }
    for (std::size_t index = 0; index < sent.size(); ++index) {
        CAPTURE(index);
        CHECK(sent.test(index));
    }
}

TEST_CASE("a step that breaks the protocol's rules is found", "[steps]") {
    TransitionsChecker::State before{{zab::Role::kFollowing, false, Zxid::of(1, 5), Zxid::of(1, 3)},
                                     {.accepted_epoch = 2, .current_epoch = 1, .has_history = true}};
    const auto after_saving = [&](const HardState& state) {
        const core::Output output = core::SaveHardState{state};
        return TransitionsChecker::broken_rule(before, before.position, state, {&output, 1});
    };
    const auto after_moving = [&](Counter last, Counter committed, const core::Output& output) {
        return TransitionsChecker::broken_rule(before, {.last = Zxid::of(1, last), .committed = Zxid::of(1, committed)},
                                               before.hard_state, {&output, 1});
    };
    CHECK(after_saving({2, 2, true}).empty());
    CHECK(after_saving({1, 1, true}) == "lowers an epoch");
    CHECK(after_saving({2, 1, false}) == "gives up its history");
    CHECK(after_saving({3, 3, true}) == "enters an epoch that it had not accepted");
    CHECK(TransitionsChecker::broken_rule(before, before.position, {2, 2, true}, {}).ends_with("without saving it"));
    CHECK(after_moving(4, 3, core::TruncateLog{}).empty());
    CHECK(after_moving(2, 2, core::FinishInstall{}).empty());
    CHECK(after_moving(2, 2, core::TruncateLog{}) == "takes back a commit");
    CHECK(after_moving(4, 3, core::DropInstall{}) == "drops records that stay in its log");
    CHECK(after_moving(5, 6, core::DropInstall{}) == "commits beyond its log");

    before.position.role = zab::Role::kLeading;
    before.position.serving = true;
    CHECK(after_moving(4, 3, core::TruncateLog{}) == "sets its history back as the leader");
    CHECK(after_saving({3, 1, true}) == "changes its epoch while it serves");
    auto foreign = before.hard_state;
    foreign.secret.back() = 1;
    CHECK(after_saving(foreign) == "changes its ensemble while it serves");
}

}  // namespace zabd::sim
