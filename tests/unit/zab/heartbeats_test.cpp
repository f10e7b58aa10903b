#include "zab/heartbeats.hpp"

#include "tests/catch.hpp"

#include <limits>
#include <string>

namespace zabd::zab {
namespace {

/// Four ALIVEs are sent, and the one numbered `report` has a report. In `arrivals` a digit is an ALIVE on the quorum
/// link, and a letter a copy: a of 1, b of 2. Returns those that are taken.
std::string taken(std::string_view arrivals, int report = 0, bool copies_of_another_link = false) {
    Heartbeats sender({}, LinkId{1});
    Heartbeats receiver({}, LinkId{2});
    std::vector<Output> sent;
    for (int n = 1; n <= 4; ++n) sender.send(n == report ? wire::Alive{.touches = ""} : wire::Alive{}, {}, sent);
    std::string numbers;
    for (const char arrival : arrivals) {
        const bool copy = arrival >= 'a';
        const auto& output = sent.at(static_cast<std::size_t>(arrival - (copy ? 'a' : '1')));
        auto alive = wire::decode_alive(std::get<SendPacket>(output).packet.data.view()).value();
        if (copy && copies_of_another_link) ++alive.token;
        copy ? receiver.receive_copy(alive) : receiver.receive(alive);
        while (const auto next = receiver.next()) numbers += std::to_string(next->number);
    }
    return numbers;
}

TEST_CASE("each ALIVE counts once, from the link that brings it first", "[zab][heartbeats]") {
    CHECK(taken("1bc234d") == "1234");
    CHECK(taken("1cd2") == "134");
}

TEST_CASE("no ALIVE overtakes a report", "[zab][heartbeats]") {
    CHECK(taken("1cd", 2) == "1");
    CHECK(taken("1cd2", 2) == "1234");
}

TEST_CASE("a copy counts only for its own quorum link", "[zab][heartbeats]") {
    CHECK(taken("ab").empty());
    CHECK(taken("1bc2", 0, true) == "12");
}

TEST_CASE("copies begin once the peer has sent an ALIVE", "[zab][heartbeats]") {
    const bool heard = GENERATE(false, true);
    Heartbeats heartbeats({}, LinkId{1});
    if (heard) heartbeats.receive({.token = 7, .number = 1});
    std::vector<Output> out;
    heartbeats.send({}, ServerId{2}, out);
    CHECK(out.size() == (heard ? 2 : 1));
}

constexpr Instant at_ms(std::int64_t ms) { return Instant(Millis(ms)); }

TEST_CASE("an echo confirms the time of the heartbeat, however late it comes", "[zab][contact]") {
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
