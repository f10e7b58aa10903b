#include "core/proposer.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/lone_state.hpp"

namespace zabd::core::test {

TEST_CASE("a proposal counts for the next one until it is discarded, and never for the state", "[core][proposer]") {
    LoneState lone;
    lone.propose(Proposer::CreateSession{Millis(4000)});
    lone.propose_create("/a");
    CHECK(lone.sessions.accepts(LoneState::kSession));
    CHECK(lone.proposer.zxid_prepared() == Zxid{2});
    CHECK_FALSE(lone.machine.sessions().is_open(LoneState::kSession));

    const bool discarded = GENERATE(false, true);
    if (discarded) {
        lone.proposer.discard();
        lone.proposed.clear();
        CHECK_FALSE(lone.sessions.knows(LoneState::kSession));
        CHECK(lone.proposer.zxid_prepared() == Zxid{});
    }
    lone.propose_create("/a/b");
    lone.apply_all();
    CHECK((lone.machine.state().tree.find("/a/b") == nullptr) == discarded);
}

TEST_CASE("nothing is prepared after a session's end that does not list its ephemerals", "[core][proposer]") {
    LoneState lone;
    lone.open_with_ephemerals();
    lone.propose(Proposer::CloseSession{});
    CHECK(lone.sessions.knows(LoneState::kSession));
    CHECK_FALSE(lone.sessions.accepts(LoneState::kSession));
    CHECK_FALSE(lone.proposer.may_prepare());
    lone.apply_all();
    CHECK(lone.proposer.may_prepare());
}

TEST_CASE("proposals in flight use up the room of the log", "[core][proposer]") {
    LoneState lone;
    lone.proposer.on(LogSpaceLeft{.bytes = lone.options.log_reserve_bytes + lone.options.log_overhead_bytes_max});
    CHECK(lone.proposer.has_log_space(LogUse::kWrite, 0));
    lone.propose(Proposer::Refusal{wire::ErrorCode::kNoNode});
    CHECK_FALSE(lone.proposer.has_log_space(LogUse::kWrite, 0));
    CHECK(lone.proposer.has_log_space(LogUse::kSession, 0));
}

}  // namespace zabd::core::test
