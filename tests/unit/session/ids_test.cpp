#include "session/ids.hpp"

#include "tests/catch.hpp"

#include <cstdint>
#include <set>

namespace zabd::session {
namespace {

constexpr std::uint64_t kContainerMarker = 0x8000'0000'0000'0000;

std::uint64_t number_of(SessionId session) { return static_cast<std::uint64_t>(session); }

std::uint64_t first_id(std::uint8_t server, std::int64_t start_ms, std::uint64_t highest = 0) {
    IdSource ids(ServerId{server}, WallTime{start_ms});
    ids.skip(static_cast<SessionId>(highest));
    return number_of(ids.next());
}

TEST_CASE("ids begin with the server and the start time", "[session][ids]") {
    CHECK(first_id(1, 1'700'000'000'000) == 0x018b'cfe5'6800'0000);
    CHECK(first_id(254, (std::int64_t{1} << 41) + 5) == 0xfe00'0000'0005'0000);
    CHECK(first_id(1, 0) == 0x0100'0000'0000'0000);
}

TEST_CASE("ids count up", "[session][ids]") {
    IdSource ids(ServerId{1}, WallTime{0x1234});
    CHECK(ids.next() == SessionId{0x0100'0000'1234'0000});
    CHECK(ids.next() == SessionId{0x0100'0000'1234'0001});
    CHECK(ids.next() == SessionId{0x0100'0000'1234'0002});
}

TEST_CASE("neither no session nor the container marker is given", "[session][ids]") {
    CHECK(first_id(0, 0) == 1);
    CHECK(first_id(128, 0) == kContainerMarker + 1);
    CHECK(first_id(128, 0, kContainerMarker + 1) == kContainerMarker + 2);
}

TEST_CASE("ids begin above the highest that was given", "[session][ids]") {
    struct Case {
        const char* name;
        std::uint64_t highest, first;
    };
    const auto c = GENERATE(values<Case>({
        {"a later start", 0x0100'0000'0fff'ffff, 0x0100'0000'1000'0000},
        {"an earlier one: the clock was set back", 0x0100'0000'2000'0007, 0x0100'0000'2000'0008},
        {"the same: the server is back within a millisecond", 0x0100'0000'1000'0000, 0x0100'0000'1000'0001},
        {"a server with a lower number gave it", 0x0000'0000'ffff'ffff, 0x0100'0000'1000'0000},
        {"a server with a higher number gave it", 0x0300'0000'0000'0000, 0x0100'0000'1000'0000},
    }));
    CAPTURE(c.name);
    CHECK(first_id(1, 0x1000, c.highest) == c.first);
}

TEST_CASE("Z-67: a member's ids follow its history, and never go back", "[session][ids]") {
    IdSource ids(ServerId{2}, WallTime{});
    ids.follow(Zxid::of(3, 7));
    CHECK(ids.next() == SessionId{0x0200'0003'0000'0008});
    CHECK(ids.next() == SessionId{0x0200'0003'0000'0009});
    ids.follow(Zxid::of(3, 8));
    CHECK(ids.next() == SessionId{0x0200'0003'0000'000a});
    ids.follow(Zxid::of(0x0100'0004, 0));
    CHECK(ids.next() == SessionId{0x0200'0004'0000'0001});
}

TEST_CASE("no id is given twice though the clock goes wrong between restarts", "[session][ids]") {
    std::set<SessionId> given;
    auto highest = SessionId::kNone;
    for (const std::int64_t start : {5000, 4000, 4001, 4000, 0, 5000, 1'700'000, 6000}) {
        IdSource ids(ServerId{1}, WallTime{start});
        ids.skip(highest);
        for (int i = 0; i < 70'000; ++i) {  // more than a millisecond's worth of ids
            const auto id = ids.next();
            REQUIRE(given.insert(id).second);
            highest = id;
        }
    }
}

}  // namespace
}  // namespace zabd::session
