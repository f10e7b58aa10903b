#include "zab/heartbeats.hpp"

#include "tests/catch.hpp"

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

TEST_CASE("a peer of 0.3.0 is understood, and gets no copies", "[zab][heartbeats]") {
    constexpr std::size_t kOldBytes = 18;
    const bool old = GENERATE(true, false);
    const auto data = wire::encoded_alive({.clock_ms = 5, .token = 7, .number = 1});
    Heartbeats heartbeats({}, LinkId{1});
    heartbeats.receive(wire::decode_alive(data.substr(0, old ? kOldBytes : data.size())).value());
    CHECK(heartbeats.next().value().clock_ms == 5);
    std::vector<Output> out;
    heartbeats.send({}, ServerId{2}, out);
    CHECK(out.size() == (old ? 1 : 2));
}

}  // namespace
}  // namespace zabd::zab
