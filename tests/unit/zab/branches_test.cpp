#include "zab/branches.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"
#include "wire/election_packets.hpp"
#include "wire/ensemble_key.hpp"
#include "zab/consistency_check.hpp"

namespace zabd::zab {
namespace {

constexpr Timeline kFirstEpoch{TimelineId{1}, Zxid{}, Zxid::of(1, 1)};
constexpr Timeline kSecondEpoch{TimelineId{2}, Zxid::of(1, 5), Zxid::of(2, 1)};
constexpr Timeline kSecondAgain{TimelineId{3}, Zxid::of(1, 5), Zxid::of(2, 1)};
constexpr Timeline kThirdEpoch{TimelineId{4}, Zxid::of(1, 5), Zxid::of(3, 1)};
constexpr Timeline kStandalone{TimelineId{5}, Zxid::of(1, 5), Zxid::of(1, 6), true};
constexpr Timeline kRestarted{TimelineId{6}, Zxid::of(1, 7), Zxid::of(1, 8), true};
constexpr Timeline kSoleVoter{TimelineId{7}, Zxid::of(1, 5), Zxid::of(2, 1), true, true};
constexpr Timeline kMayGrow{TimelineId{8}, Zxid::of(1, 5), Zxid::of(2, 1), false, true};
constexpr Timeline kFromNothing{TimelineId{9}, Zxid{}, Zxid{1}, true};

TEST_CASE("Z-52: timelines tell a fork from what crashes leave", "[zab][branches]") {
    using enum Relation;
    struct Case {
        const char* name;
        Branch ours, theirs;
        Relation relation;
    };
    const Branch at_five{{kFirstEpoch}, Zxid::of(1, 5)}, at_seven{{kFirstEpoch}, Zxid::of(1, 7)};
    const Branch second{{kFirstEpoch, kSecondEpoch}, Zxid::of(2, 3)};
    const Branch standalone{{kFirstEpoch, kStandalone}, Zxid::of(1, 7)};
    const Branch restarted{{kFirstEpoch, kStandalone, kRestarted}, Zxid::of(1, 9)};
    const std::vector<Case> cases{
        {"equal", second, second, kSame},
        {"an epoch without writes", at_five, {second.timelines, at_five.last}, kSame},
        {"lag", at_five, at_seven, kBehind},
        {"a missed epoch", at_five, second, kBehind},
        {"a leader that no quorum followed", {{kFirstEpoch, kSecondAgain}, at_five.last}, second, kBehind},
        {"proposals of a dead leader", at_seven, second, kTail},
        {"an epoch that only we logged", second, {{kFirstEpoch, kSecondEpoch, kThirdEpoch}, Zxid::of(3, 1)}, kTail},
        {"an old message of a leader", epoch_branch({kFirstEpoch}, 1), second, kTail},
        {"a standalone restart", standalone, restarted, kBehind},
        {"they lost what was committed", {{kFirstEpoch}, at_seven.last, Zxid::of(1, 6)}, second, kForked},
        {"an epoch twice", second, {{kFirstEpoch, kSecondAgain}, second.last}, kForked},
        {"they never heard of our epoch", second, {{kFirstEpoch, kThirdEpoch}, Zxid::of(3, 1)}, kForked},
        {"a member alone, the same zxid", at_seven, standalone, kForked},
        {"a member alone, and an idle leader", standalone, epoch_branch({kFirstEpoch}, 1), kForked},
        {"a sole voter cannot outvote a quorum", at_seven, {{kFirstEpoch, kSoleVoter}, Zxid::of(2, 1)}, kForked},
        {"a copy of a running standalone server", {standalone.timelines, Zxid::of(1, 8)}, restarted, kForked},
        {"nor can one with reconfiguration", at_seven, {{kFirstEpoch, kMayGrow}, Zxid::of(2, 1)}, kForked},
        {"standalone after the loss of the log", {{kFirstEpoch, kFromNothing}, Zxid{3}}, second, kForked},
        {"no timelines", {{}, at_five.last}, second, kUnknown},
        {"chains that do not overlap", at_seven, {{kThirdEpoch}, Zxid::of(3, 1)}, kUnknown},
    };
    for (const auto& [name, ours, theirs, relation] : cases) {
        CAPTURE(name);
        CHECK(compare(ours, theirs) == relation);
        CHECK(compare(theirs, ours) == (relation == kBehind || relation == kTail ? kAhead : relation));
    }
}

TEST_CASE("a chain is bounded, and a standalone server leaves no empty timelines", "[zab][branches]") {
    Timelines timelines;
    for (Epoch epoch = 1; epoch <= 300; ++epoch)
        timelines = extended(timelines, {TimelineId{epoch}, Zxid{}, Zxid::of(epoch, 1)});
    CHECK(timelines.size() == kTimelinesMax);
    CHECK(writer_of(timelines, Zxid::of(300, 9)) == TimelineId{300});
    CHECK(writer_of(timelines, Zxid::of(100, 9)) == TimelineId::kNone);
    CHECK(extended({kFirstEpoch, kStandalone}, kSecondEpoch) == Timelines{kFirstEpoch, kSecondEpoch});
    CHECK(writer_of(extended({kFirstEpoch, kStandalone, kSecondEpoch}, kThirdEpoch), Zxid::of(1, 6)) == kFirstEpoch.id);
    const auto observed = epoch_branch({kFirstEpoch, kSoleVoter}, 2);
    CHECK(compare(observed, epoch_branch(extended(observed.timelines, kThirdEpoch), 3)) == Relation::kTail);
    CHECK(extended({kStandalone}, kRestarted) == Timelines{kStandalone, kRestarted});
}

TEST_CASE("a voter may follow a candidate that lacks only what may be a tail", "[zab][branches]") {
    const Branch candidate{{kFirstEpoch}, Zxid::of(1, 5)};
    CHECK(may_follow({{kFirstEpoch}, Zxid::of(1, 7), Zxid::of(1, 5)}, candidate));
    CHECK_FALSE(may_follow({{kFirstEpoch}, Zxid::of(1, 7), Zxid::of(1, 6)}, candidate));
    CHECK_FALSE(may_follow({{kFirstEpoch, kStandalone}, Zxid::of(1, 7)}, candidate));
}

TEST_CASE("a sole voter earns an epoch only by a write", "[zab][branches]") {
    CHECK(effective_epoch({{kFirstEpoch, kSoleVoter}, Zxid::of(1, 5)}, 2) == 1);
    CHECK(effective_epoch({{kFirstEpoch, kSoleVoter}, Zxid::of(2, 1)}, 2) == 2);
    CHECK(effective_epoch({{kFirstEpoch, kSecondEpoch}, Zxid::of(1, 5)}, 2) == 2);
    CHECK(effective_epoch({{}, Zxid::of(1, 5)}, 2) == 2);
}

TEST_CASE("timelines pass the wire, but no more than a slot holds", "[zab][branches]") {
    for (const auto size : {kTimelinesMax, kTimelinesMax + 1}) {
        const Timelines timelines(size, kStandalone);
        const wire::Notification vote{.zabd = wire::NotificationExtension{.branch = {timelines, Zxid{9}, Zxid{8}}}};
        CHECK((wire::decode_notification(wire::encoded_notification(vote)) == vote) == (size == kTimelinesMax));
        const auto info = wire::decode_leader_info(
            encoded_info(wire::LeaderInfo{.secret = ClusterSecret{42}, .timelines = timelines}).view());
        CHECK((info && info->timelines == timelines && info->secret == ClusterSecret{42}) == (size == kTimelinesMax));
    }
}

TEST_CASE("a record waits for its timeline, and for no other", "[zab][branches]") {
    Bench bench;
    bench.hard_state.follow_timelines({kSecondEpoch});
    REQUIRE(bench.replica.append({Zxid::of(1, 6), Bytes::copy_of("txn")}, bench.out));
    CHECK(bench.count<SaveHardState>() == 0);
    for (const Counter counter : {1U, 2U})
        REQUIRE(bench.replica.append({Zxid::of(2, counter), Bytes::copy_of("txn")}, bench.out));
    CHECK(bench.count<SaveHardState>() == 1);
    CHECK(bench.count<AppendToLog>() == 1);
    bench.finish_saves();
    CHECK(bench.count<AppendToLog>() == 3);
}

TEST_CASE("a learner promises nothing to the leader of another branch", "[zab][branches]") {
    auto state = Bench::usual_state();
    state.timelines = {kFirstEpoch, {TimelineId{9}, Zxid::of(1, 3), Zxid::of(1, 4), true}};
    LearnerBench bench(state);
    const wire::LeaderInfo info{.secret = ClusterSecret{42}, .timelines = {kFirstEpoch, kSecondEpoch}};
    bench.promise.handle_leader_info({wire::PacketType::kLeaderInfo, start_of(2), encoded_info(info)}, false,
                                     bench.out);
    CHECK(bench.link.failure().value_or("").contains("does not continue our zxid=0x100000005"));
    CHECK(bench.replica.hard_state() == state);
}

TEST_CASE("a voter promises nothing to a winner that has restarted as the only voter", "[zab][branches]") {
    LearnerBench bench(Bench::usual_state());
    auto timeline = kSecondEpoch;
    timeline.alone = true;
    const wire::LeaderInfo info{.secret = ClusterSecret{42}, .timelines = {kFirstEpoch, timeline}};
    bench.promise.handle_leader_info({wire::PacketType::kLeaderInfo, start_of(2), encoded_info(info)}, false,
                                     bench.out);
    CHECK(bench.link.failure().value_or("").contains("runs as the only voter"));
    CHECK(bench.replica.hard_state() == Bench::usual_state());
}

TEST_CASE("Z-15: a member that starts with less than it had is an old copy", "[zab][branches]") {
    const auto distrusts = [](const wire::HistoryPosition& remembered, ServerId to = ServerId{1}) {
        auto state = Bench::usual_state();
        wire::mark_as_new(state.secret, 7);
        Bench bench(state);
        ConsistencyCheck check(bench.replica);
        check.start();
        check.on(ReportReceived{ServerId{2}, {.receiver = remembered, .from = ServerId{2}, .to = to}}, bench.out);
        return check.distrusts();
    };
    CHECK(distrusts({7, 1, Zxid::of(1, 6)}));
    CHECK(distrusts({7, 2, Zxid::of(1, 4)}));
    CHECK_FALSE(distrusts({7, 1, Zxid::of(1, 5)}));
    CHECK_FALSE(distrusts({8, 3, Zxid::of(3, 5)}));
    CHECK_FALSE(distrusts({}));

    // The sender may take us for the member that had our address.
    CHECK_FALSE(distrusts({7, 1, Zxid::of(1, 6)}, ServerId{3}));
}

}  // namespace
}  // namespace zabd::zab
