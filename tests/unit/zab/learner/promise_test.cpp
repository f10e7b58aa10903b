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

    bench.promise.adopt_epoch(bench.replica.hard_state(), bench.out);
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

}  // namespace
}  // namespace zabd::zab
