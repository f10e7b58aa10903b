#include "zab/election/voter.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"

#include <vector>

namespace zabd::zab {
namespace {

TEST_CASE("a server votes only when its disk has finished, and abstains if that takes long", "[zab][election]") {
    Bench bench;
    Voter voter(bench.replica, bench.evidence, bench.round_trips);
    bench.hard_state.accept_epoch(1, {}, bench.replica.log_state(), bench.out);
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

TEST_CASE("a server that waits for its disk blames it only after a second", "[zab][election]") {
    Bench bench;
    Voter voter(bench.replica, bench.evidence, bench.round_trips);
    bench.hard_state.accept_epoch(1, {}, bench.replica.log_state(), bench.out);
    voter.start(bench.now);
    bench.wait(Millis(1000));
    CHECK(voter.why_no_leader(bench.now) == "no leader yet: this server is writing to its disk, and then votes.");
    bench.wait(Millis(1000));
    CHECK(voter.why_no_leader(bench.now) ==
          "no leader yet: our disk has not finished a write for 2 s, and until then this server cannot vote.");
}

TEST_CASE("a designated leader wins without votes, unless its time is over", "[zab][election]") {
    Bench bench;
    Voter voter(bench.replica, bench.evidence, bench.round_trips);
    voter.end_role(bench.now, {.designated = ServerId{3}});
    const bool late = GENERATE(false, true);
    bench.wait(Millis(late ? 2000 : 1950));
    CHECK(voter.designation_expires(bench.now) == late);
    CHECK((voter.elect(bench.now, bench.out) == ServerId{3}) == !late);
}

/// The pauses after attempts that each last so long, and serve in these epochs. 0: it does not serve.
std::vector<std::int64_t> pauses_after(Millis length, const std::vector<Epoch>& epochs) {
    ElectionBackoff backoff;
    Instant now{};
    std::vector<std::int64_t> pauses;
    for (const auto epoch : epochs) {
        backoff.begin(now);
        if (epoch != 0) backoff.serves(epoch);
        const auto ended = now + length;
        now = backoff.end(ended);
        pauses.push_back((now - ended).count());
    }
    return pauses;
}

TEST_CASE("attempts that fail at once become rarer, and others do not wait", "[zab][attempts]") {
    using Pauses = std::vector<std::int64_t>;
    CHECK(pauses_after(Millis(0), {0, 0, 0, 0, 0, 0, 0, 1, 0}) == Pauses{0, 50, 100, 200, 400, 800, 800, 0, 0});
    CHECK(pauses_after(Millis(0), {1, 1, 1, 1}) == Pauses{0, 0, 50, 100});
    CHECK(pauses_after(Millis(0), {1, 2, 3, 4}) == Pauses{0, 0, 0, 0});
    CHECK(pauses_after(Millis(1000), {0, 0, 0, 1, 1, 1}) == Pauses{0, 0, 0, 0, 0, 0});
}

}  // namespace

}  // namespace zabd::zab
