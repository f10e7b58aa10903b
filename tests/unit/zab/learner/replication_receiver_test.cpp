#include "zab/learner/replication_receiver.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("NEWLEADER is ACKed after history and epoch are durable, and UPTODATE commits", "[zab][learner]") {
    using enum wire::PacketType;
    constexpr auto kLacking = Zxid::of(1, 6);
    LearnerBench bench;
    ReplicationReceiver receiver(bench.replica, bench.hard_state, bench.members, bench.link, bench.promise);
    bench.promise_epoch(2);
    receiver.handle_sync_start({kDiff, kLacking}, bench.out);
    receiver.handle_proposal({kProposal, kLacking, Bytes::copy_of("txn")}, bench.out);
    receiver.handle_commit(kLacking, bench.out);
    receiver.handle_newleader({kNewLeader, start_of(2)}, bench.out);
    CHECK(bench.replica.hard_state().current_epoch == 1);

    bench.replica.on(LogDurable{kLacking});
    receiver.on_storage_progress(bench.now, bench.out);
    CHECK(bench.replica.hard_state().current_epoch == 2);
    CHECK(bench.sent().empty());
    bench.finish_saves();
    receiver.on_storage_progress(bench.now, bench.out);
    CHECK(bench.sent() == Types{kAck});
    CHECK(bench.replica.committed() == Bench::kHistoryEnd);

    receiver.handle_up_to_date(bench.out);
    CHECK(bench.replica.delivered() == kLacking);
    CHECK(receiver.may_serve());
}

TEST_CASE("no history is taken before the promise is given", "[zab][learner]") {
    LearnerBench bench;
    ReplicationReceiver receiver(bench.replica, bench.hard_state, bench.members, bench.link, bench.promise);
    bench.hear_of_epoch(2);
    receiver.handle_sync_start({wire::PacketType::kSnap, Zxid::of(1, 9)}, bench.out);
    CHECK(bench.count<ReceiveSnapshot>() == 0);
    CHECK(bench.link.failure() == "server=2 sent an unexpected or malformed DIFF, TRUNC or SNAP");
}

}  // namespace
}  // namespace zabd::zab
