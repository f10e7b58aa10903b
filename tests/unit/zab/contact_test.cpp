#include "zab/contact.hpp"

#include "tests/catch.hpp"

#include <limits>

namespace zabd::zab {
namespace {

constexpr Instant at_ms(std::int64_t ms) { return Instant(Millis(ms)); }

TEST_CASE("an echo confirms the time of the question, however late it comes", "[zab][contact]") {
    ClockEcho ours, theirs;
    CHECK_FALSE(theirs.next(at_ms(7000), at_ms(7000)).echoes);
    theirs.on(at_ms(7010), ours.next(at_ms(100), at_ms(100)));
    CHECK_FALSE(theirs.confirmed_at());
    ours.on(at_ms(9000), theirs.next(at_ms(7020), at_ms(7020)));
    CHECK(ours.confirmed_at() == at_ms(100));
}

TEST_CASE("a leader confirms no later time than it was confirmed itself", "[zab][contact]") {
    ClockEcho learner, leader;
    leader.on(at_ms(7500), learner.next(at_ms(1000), at_ms(1000)));
    learner.on(at_ms(1010), leader.next(at_ms(7505), at_ms(7200)));
    CHECK(learner.confirmed_at() == at_ms(700));
}

TEST_CASE("clocks that cannot be confirm no future and overflow nothing", "[zab][contact]") {
    const auto wild = GENERATE(std::numeric_limits<std::int64_t>::min(), std::numeric_limits<std::int64_t>::max());
    ClockEcho contact;
    contact.on(at_ms(500), {.clock_ms = wild, .echoes = true, .echo_ms = wild});
    CHECK(contact.confirmed_at() <= at_ms(500));
    CHECK((contact.next(at_ms(600), at_ms(0)).echo_ms < 0) == (wild < 0));
}

}  // namespace
}  // namespace zabd::zab
