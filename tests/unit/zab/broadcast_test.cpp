#include "zab/leader/broadcast.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("two followers commit a proposal, and the leader delivers it when its own log has it", "[zab][leader]") {
    LeaderBench bench;
    auto& one = bench.join({.server = 2, .zabd = true});
    auto& other = bench.join({.server = 3, .zabd = true});
    const auto zxid = bench.propose();
    CHECK(zxid == Zxid::of(2, 1));
    bench.ack(one, zxid);
    CHECK(bench.replica.committed() == Bench::kHistoryEnd);
    bench.ack(other, zxid);
    CHECK(bench.replica.committed() == zxid);
    CHECK(bench.count<Deliver>() == 0);
    bench.log(zxid);
    CHECK(bench.count<Deliver>() == 1);
}

TEST_CASE("the ACK of a follower that is gone does not count", "[zab][leader]") {
    LeaderBench bench;
    auto& follower = bench.join({.server = 2, .zabd = true});
    const auto zxid = bench.propose();
    bench.ack(follower, zxid);
    bench.broadcast.forget(follower.server());
    bench.log(zxid);
    CHECK(bench.replica.committed() == Bench::kHistoryEnd);
}

TEST_CASE("an observer hears of a proposal when it is committed", "[zab][leader]") {
    using enum wire::PacketType;
    LeaderBench bench;
    auto& follower = bench.join({.server = 2, .zabd = true});
    bench.join({.server = 4, .zabd = true}, true);
    const auto zxid = bench.propose();
    bench.log(zxid);
    CHECK(bench.sent() == Types{kProposal});
    bench.ack(follower, zxid);
    CHECK(bench.sent() == Types{kCommit, kInform});
}

}  // namespace
}  // namespace zabd::zab
