#include "zab/round_trips.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/test_election.hpp"

#include <limits>

namespace zabd::zab {
namespace {

/// Three voters whose clocks are hours apart.
struct Triangle {
    void report(ServerId from, ServerId to, Millis takes) {
        const auto clock_of = [&](ServerId id) { return now + std::chrono::hours(std::to_underlying(id)); };
        const auto bytes = wire::report_trailer({.timing = members.at(from).timing_for(clock_of(from), to)});
        std::string_view frame = bytes;
        members.at(to).on_report(clock_of(to) + takes, from, wire::cut_report(frame).value().timing);
    }
    /// `near` is the round trip between 1 and 2, and `far` that from each of them to 3.
    void exchange(int times, Millis near, Millis far, Millis pause = Millis(500)) {
        for (; times != 0; --times, now += pause)
            for (const auto from : voters.voters())
                for (const auto to : voters.voters())
                    if (from != to) report(from, to, (from == kThree || to == kThree ? far : near) / 2);
    }

    Instant now{};
    Membership voters{{kOne, kTwo, kThree}};
    std::map<ServerId, RoundTrips> members{
        {kOne, RoundTrips(kOne)}, {kTwo, RoundTrips(kTwo)}, {kThree, RoundTrips(kThree)}};
    RoundTrips& third = members.at(kThree);
};

TEST_CASE_METHOD(Triangle, "all members agree on who is remote", "[zab][round_trips]") {
    const auto [near, far, expected] =
        GENERATE(table<int, int, int>({{2, 70, 7}, {30, 70, 7}, {0, 8, 0}, {130, 150, 0}, {2, 4000, 255}}));
    exchange(7, Millis(near), Millis(far));
    CHECK(members.at(kOne).measured() == RoundTrips::ByPeer{{kTwo, Millis(near)}, {kThree, Millis(far)}});
    for (const auto& [id, member] : members) {
        CHECK(member.remoteness(kOne, voters) == 0);
        CHECK(member.remoteness(kThree, voters) == expected);
    }
}

TEST_CASE_METHOD(Triangle, "only a lasting delay is distance", "[zab][round_trips]") {
    exchange(2, Millis(0), Millis(300));
    CHECK(third.measured().empty());
    exchange(7, Millis(0), Millis(0));
    exchange(100, Millis(0), Millis(300), Millis(0));  // the burst after a stall
    CHECK_FALSE(third.is_distant(kOne));
    exchange(15, Millis(0), Millis(300));
    CHECK(third.is_distant(kOne));
    CHECK(third.remoteness(kThree, voters) == 0);
    exchange(10, Millis(0), Millis(300));
    CHECK(third.remoteness(kThree, voters) == 30);
}

TEST_CASE_METHOD(Triangle, "a member that is down counts for the quorum, and a removed one does not",
                 "[zab][round_trips]") {
    exchange(7, Millis(2), Millis(70));
    third.on_link_changed(kTwo);
    CHECK_FALSE(third.timing_for(now, kTwo).echoes);
    CHECK(third.remoteness(kThree, voters) == 7);
    CHECK(third.remoteness(kThree, Membership({kOne, kThree})) == 0);
}

TEST_CASE_METHOD(Triangle, "impossible clocks give no round trip", "[zab][round_trips]") {
    const auto clock = GENERATE(std::numeric_limits<std::int64_t>::min(), std::numeric_limits<std::int64_t>::max());
    for (int i = 0; i < 7; ++i) third.on_report(now += Millis(500), kOne, {clock, true, clock, {{-1, -1}}});
    CHECK(third.timing_for(now, kOne).round_trips.empty());
}

}  // namespace
}  // namespace zabd::zab
