#include "core/membership/join_step.hpp"

#include "tests/catch.hpp"

namespace zabd::core {

TEST_CASE("a join founds an ensemble only if nothing shows an earlier one", "[join]") {
    const JoinFacts fresh{.is_founder = true, .lists_founder = true, .archive_is_empty = true};
    CHECK(join_step(fresh) == JoinStep::kFound);

    const auto step_with = [&](auto JoinFacts::* fact, auto value) {
        auto facts = fresh;
        facts.*fact = value;
        return join_step(facts);
    };
    CHECK(step_with(&JoinFacts::is_founder, false) == JoinStep::kFound);
    CHECK(step_with(&JoinFacts::lists_founder, false) == JoinStep::kRefuseWithoutData);
    CHECK(step_with(&JoinFacts::has_joined, true) == JoinStep::kRefuseWithoutData);
    CHECK(step_with(&JoinFacts::archive_is_empty, false) == JoinStep::kRefuseWithoutData);
    CHECK(step_with(&JoinFacts::has_history, true) == JoinStep::kStart);
    CHECK(step_with(&JoinFacts::ensemble, JoinFacts::Ensemble::kListsUs) == JoinStep::kStart);
    CHECK(step_with(&JoinFacts::ensemble, JoinFacts::Ensemble::kOmitsUs) == JoinStep::kRefuseOutsider);
}

TEST_CASE("a server adds itself until it has been a member, and never under an id in use", "[join]") {
    using enum JoinFacts::Ensemble;
    CHECK(join_step({.ensemble = kOmitsUs}) == JoinStep::kAdd);
    CHECK(join_step({.has_history = true, .ensemble = kListsUs}) == JoinStep::kAdd);
    CHECK(join_step({.has_joined = true, .ensemble = kListsUs}) == JoinStep::kStart);
    CHECK(join_step({.has_joined = true, .ensemble = kOmitsUs}) == JoinStep::kRefuseOutsider);
    CHECK(join_step({.ensemble = kHasOurIdElsewhere}) == JoinStep::kRefuseOutsider);
}

}  // namespace zabd::core
