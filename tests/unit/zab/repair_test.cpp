#include "zab/repair.hpp"

#include "tests/catch.hpp"

#include <chrono>
#include <vector>

using namespace zabd;
using namespace zabd::zab;

TEST_CASE("a repair follows from the fault, the intact copy and the role", "[zab][repair]") {
    using enum Fault;
    using enum IntactCopy;
    using enum Repair;
    const struct {
        Fault fault;
        IntactCopy copy;
        Repair of_sole_voter, of_member;
    } cases[] = {
        {kCorrupt, kNone, kRefuse, kRefetch},     {kCorrupt, kInFiles, kRewrite, kRefetch},
        {kSuspect, kNone, kLeave, kLeave},        {kSuspect, kInMemory, kRewrite, kLeave},
        {kRemoved, kNone, kRefuse, kRefetch},     {kRemoved, kInMemory, kRewrite, kRewrite},
        {kDistrusted, kNone, kRefetch, kRefetch}, {kDistrusted, kInMemory, kRefetch, kRefetch},
    };
    for (const auto& c : cases) {
        for (const bool alone : {true, false}) {
            CAPTURE(c.fault, c.copy, alone);
            const auto expected = alone ? c.of_sole_voter : c.of_member;
            Findings found{.fault = c.fault, .copy = c.copy, .votes_alone = alone};
            CHECK(repair_for(found) == expected);
            found.may_discard = false;
            CHECK(repair_for(found) == (c.fault == kDistrusted ? kRefuse : expected));
            found.may_discard = true;
            found.knows_hard_state = false;
            CHECK(repair_for(found) == kRefuse);
        }
    }
}

TEST_CASE("the best survivor is chosen, but never one of two branches", "[zab][repair]") {
    const Timeline first{.id = TimelineId{1}, .first = Zxid::of(1, 1)};
    const Timeline second{.id = TimelineId{2}, .after = Zxid::of(1, 5), .first = Zxid::of(2, 1)};
    auto repeated = second;
    repeated.id = TimelineId{3};
    const auto at = [](Epoch epoch, Counter counter, const Timelines& timelines) {
        return RecoverySource{.hard_state = {.current_epoch = epoch, .has_history = true, .timelines = timelines},
                              .last = Zxid::of(epoch, counter)};
    };
    const auto old = at(1, 3, {first}), tail = at(1, 9, {first}), newest = at(2, 4, {first, second});
    auto holes = newest, went_on = tail, ours = at(1, 3, {}), theirs = at(1, 4, {});
    holes.tree_intact = false;
    went_on.committed = went_on.last;
    ours.hard_state.lineage.id = HistoryId{7};
    theirs.hard_state.lineage.id = HistoryId{8};
    const struct {
        const char* name;
        std::vector<RecoverySource> sources;
        std::expected<std::size_t, SourceConflict> best;
    } cases[] = {
        {"the epoch counts before a tail", {old, newest, tail}, 1},
        {"equals", {newest, newest}, 0},
        {"a tree with holes", {holes, old}, 1},
        {"no timelines", {newest, at(2, 5, {})}, 1},
        {"the same zxid twice",
         {old, newest, at(2, 4, {first, repeated})},
         std::unexpected(SourceConflict{1, 2, true})},
        {"commits that the other lacks", {went_on, newest}, std::unexpected(SourceConflict{0, 1, true})},
        {"a fork beside the best", {holes, old, went_on}, std::unexpected(SourceConflict{0, 2, true})},
        {"two ensembles", {ours, theirs}, std::unexpected(SourceConflict{0, 1, false})},
    };
    for (const auto& c : cases) {
        CAPTURE(c.name);
        CHECK((best_recovery_source(c.sources) == c.best));
    }
}

TEST_CASE("a running server repairs itself at most once a day", "[zab][repair]") {
    using namespace std::chrono_literals;
    const Instant repaired{1h};
    CHECK(is_repair_due(std::nullopt, repaired));
    CHECK_FALSE(is_repair_due(repaired, repaired + 24h));
    CHECK(is_repair_due(repaired, repaired + 25h));
}
