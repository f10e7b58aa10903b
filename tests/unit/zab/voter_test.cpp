#include "zab/election/voter.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a server votes only when its disk has finished, and abstains if that takes long", "[zab][election]") {
    Bench bench;
    Voter voter(bench.replica);
    bench.replica.save(bench.replica.hard_state(), bench.out);
    voter.start(bench.now);
    CHECK_FALSE(voter.elect(bench.now, bench.out));
    CHECK_FALSE(voter.abstain_if_late(bench.now, bench.out));
    CHECK(bench.count<SendNotification>() == 0);

    bench.wait(Millis(100));
    CHECK(voter.abstain_if_late(bench.now, bench.out));
    CHECK(std::get<SendNotification>(bench.out.back()).notification.leader == wire::kNoVote);

    bench.finish_saves();
    CHECK_FALSE(voter.elect(bench.now, bench.out));
    CHECK_FALSE(voter.abstains());
    CHECK(vote_of(std::get<SendNotification>(bench.out.back()).notification) == Vote{1, 0x100000005, 1});
}

TEST_CASE("a designated leader wins without votes, unless its time is over", "[zab][election]") {
    Bench bench;
    Voter voter(bench.replica);
    voter.end_role(bench.now, {.designated = ServerId{3}});
    const bool late = GENERATE(false, true);
    bench.wait(Millis(late ? 2000 : 1950));
    CHECK(voter.designation_expires(bench.now) == late);
    CHECK((voter.elect(bench.now, bench.out) == ServerId{3}) == !late);
}

}  // namespace
}  // namespace zabd::zab
