#include "zab/learner/promise.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"
#include "wire/jute.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a new epoch is saved before it is promised, and the leader's key only with its history", "[zab][learner]") {
    LearnerBench bench;
    bench.hear_of_epoch(2);
    CHECK(bench.sent().empty());
    CHECK(bench.replica.hard_state().accepted_epoch == 2);
    bench.finish_saves();
    bench.promise.send_ack_epoch(bench.out);
    CHECK(std::get<SendPacket>(bench.out.at(0)).packet.data.view() == wire::encoded(std::int32_t{1}));
    CHECK(bench.replica.hard_state().secret == ClusterSecret{});

    bench.promise.enter_epoch(Bench::kHistoryEnd, false, bench.out);
    CHECK(bench.replica.hard_state().current_epoch == 2);
    CHECK(bench.replica.hard_state().secret == ClusterSecret{42});
}

TEST_CASE("a second promise for an epoch says that it does not count", "[zab][learner]") {
    LearnerBench bench;
    bench.hear_of_epoch(1);
    CHECK(std::get<SendPacket>(bench.out.at(0)).packet.data.view() == wire::encoded(std::int32_t{-1}));
}

TEST_CASE("an epoch below the accepted one gets no promise", "[zab][learner]") {
    LearnerBench bench;
    bench.hear_of_epoch(0);
    CHECK(bench.out.empty());
    CHECK(bench.link.failure() == "server=2 leads in the old epoch 0: we know of 1");
}

TEST_CASE("migrated data count for a ZooKeeper leader, and get no TRUNC", "[zab][learner]") {
    const auto [epoch, newer_leader, reported] = GENERATE(table<Epoch, bool, Zxid>({
        {2, false, Bench::kHistoryEnd},
        {3, true, Zxid{}},
        {1, false, kZxidUnknown},  // this promise does not count anyway
    }));
    auto state = Bench::usual_state();
    state.provisional = true;
    LearnerBench bench(state);
    Promise promise(bench.replica, bench.hard_state, bench.link, {.newer_leader = newer_leader});
    promise.send_info(false, false, bench.out);
    promise.handle_leader_info({wire::PacketType::kLeaderInfo, start_of(epoch), encoded_info(wire::LeaderInfo{})},
                               false, bench.out);
    bench.finish_saves();
    if (promise.phase() == Promise::Phase::kSaving) promise.send_ack_epoch(bench.out);
    CHECK(std::get<SendPacket>(bench.out.back()).packet.zxid == reported);
}

}  // namespace
}  // namespace zabd::zab
