#include "core/state_machine.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/lone_state.hpp"

namespace zabd::core::test {

TEST_CASE("half of a session's end shows neither in the figures nor in the checkpoint", "[core][state_machine]") {
    LoneState lone;
    lone.open_with_ephemerals();
    auto& machine = lone.machine;
    lone.propose(Proposer::CloseSession{});
    CHECK_FALSE(lone.apply().complete);
    CHECK_FALSE(machine.is_consistent());
    CHECK(machine.state().tree.ephemeral_count() == 2);
    CHECK(machine.stats().ephemerals == 3);
    CHECK(machine.zxid_applied() == Zxid{4});
    CHECK(machine.sessions().is_open(LoneState::kSession));
    CHECK_FALSE(machine.take_images({}));

    lone.apply_all();
    CHECK(machine.stats().ephemerals == 0);
    CHECK_FALSE(machine.sessions().is_open(LoneState::kSession));
    CHECK(machine.take_images({}).value().zxid == Zxid{5});
}

TEST_CASE("a snapshot replaces the state only when it is durable, even an older snapshot", "[core][state_machine]") {
    LoneState lone;
    lone.open_with_ephemerals();
    auto& machine = lone.machine;
    machine.begin_replacement({.state{}, .sessions{}, .zxid = Zxid{2}}, lone.out);
    CHECK_FALSE(machine.take_images({}));
    CHECK(machine.state().tree.find("/a"));

    machine.finish_replacement();
    CHECK_FALSE(machine.take_images({}));
    CHECK_FALSE(machine.state().tree.find("/a"));
    CHECK(machine.zxid_applied() == Zxid{2});
    CHECK(machine.replacements() == 1);
    REQUIRE(lone.out.items.size() == 1);
    CHECK(std::get<FinishInstall>(lone.out.items[0]).zxid == Zxid{2});
}

}  // namespace zabd::core::test
