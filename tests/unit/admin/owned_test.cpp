#include "admin/owned/attachment_room.hpp"
#include "admin/owned/session_turns.hpp"
#include "tests/catch.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace zabd::admin {
namespace {

struct RoomWithLender {
    explicit RoomWithLender(std::size_t lendable)
        : capacity(std::make_shared<http::Capacity>(http::Capacity::Share{}, [lendable](auto loan, bool) {
              return loan.connections + loan.sessions <= lendable;
          })) {}

    std::vector<TicketPtr> enter(const std::string& address, std::size_t count) {
        std::vector<TicketPtr> tickets;
        while (tickets.size() < count) {
            tickets.push_back(room->enter(address));
            tickets.back()->on_grant = [this] { ++woken; };
        }
        return tickets;
    }

    int woken = 0;
    std::shared_ptr<http::Capacity> capacity;
    std::shared_ptr<AttachmentRoom> room = std::make_shared<AttachmentRoom>(capacity);
};

auto granted_among(const std::vector<TicketPtr>& tickets) {
    return std::ranges::count_if(tickets, [](const auto& ticket) { return ticket && ticket->granted; });
}

TEST_CASE("each address leaves as many places as it takes", "[admin][owned]") {
    RoomWithLender fixture(0);
    std::vector<std::vector<TicketPtr>> addresses;
    for (const int expected : {16, 8, 4, 2, 1, 1, 0}) {
        addresses.push_back(fixture.enter(std::to_string(addresses.size()), 100));
        CHECK(granted_among(addresses.back()) == expected);
    }
    addresses.front().front().reset();
    CHECK(addresses.back().front()->granted);
    CHECK(fixture.woken == 1);
}

TEST_CASE("one address borrows half of the places, and a small part of a loan", "[admin][owned]") {
    const auto [lendable, expected] = GENERATE(table<std::size_t, int>({{1'000'000, 1032}, {12'000, 932}, {600, 55}}));
    RoomWithLender fixture(lendable);
    auto crowd = fixture.enter("crowd", 2000);
    CHECK(granted_among(crowd) == expected);
    CHECK(granted_among(fixture.enter("other", 30)) == 30);
    crowd.at(expected - 1).reset();
    CHECK(crowd.at(expected)->granted);
    CHECK(fixture.woken == 1);
    CHECK_FALSE(fixture.room->try_keep(1));
    crowd.clear();
    CHECK(fixture.room->try_keep(1));
    CHECK(fixture.capacity->in_use(http::Capacity::Use::kSession) == 0);
}

TEST_CASE("requests of a session run together only with equal credentials and different locks", "[admin][owned]") {
    struct Case {
        const char* name;
        SessionTurns::Wish first, second;
        bool together;
    };
    constexpr SessionId kOne{1}, kTwo{2};
    const auto c = GENERATE_COPY(values<Case>({
        {"two writes", {kOne, "ann"}, {kOne, "ann"}, true},
        {"two locks", {kOne, "ann", "/a"}, {kOne, "ann", "/b"}, true},
        {"one lock", {kOne, "ann", "/a"}, {kOne, "ann", "/a"}, false},
        {"two callers", {kOne, "ann"}, {kOne, "bob"}, false},
        {"a write and a renewal", {kOne, "ann"}, {kOne}, false},
        {"two renewals", {kOne}, {kOne}, false},
        {"two sessions", {kOne}, {kTwo}, true},
    }));
    CAPTURE(c.name);
    const auto turns = std::make_shared<SessionTurns>();
    auto first = turns->enter(c.first);
    const auto second = turns->enter(c.second);
    CHECK(first->granted);
    CHECK(second->granted == c.together);
    first.reset();
    CHECK(second->granted);
}

TEST_CASE("later writes do not overtake a renewal, unless it leaves", "[admin][owned]") {
    const auto turns = std::make_shared<SessionTurns>();
    const auto running = turns->enter({SessionId{1}, "ann"});
    auto renewal = turns->enter({SessionId{1}});
    const auto later = turns->enter({SessionId{1}, "ann"});
    CHECK_FALSE(later->granted);
    renewal.reset();
    CHECK(later->granted);
}

}  // namespace
}  // namespace zabd::admin
