#include "session/password_rotation.hpp"

#include "tests/catch.hpp"

#include <cstdint>
#include <string>

namespace zabd::session {
namespace {

/// Of four connections, the last has gone. A rotation of 8 s closes the others from 1 s to 4 s.
struct RenewalRig {
    PasswordRotation renewal;
    ConnectionId busy = ConnectionId::kNone;

    void begin(int ms = 8000) {
        renewal.begin({ConnectionId{1}, ConnectionId{2}, ConnectionId{3}, ConnectionId{4}}, Instant{}, Millis(ms));
    }
    /// The connections' ids, as digits.
    std::string due_at(int ms, bool available = true) {
        const auto activity_of = [this](ConnectionId id) {
            using enum PasswordRotation::Activity;
            return id == ConnectionId{4} ? kGone : id == busy ? kBusy : kIdle;
        };
        std::string ids;
        for (const auto id : renewal.take_due(Instant{Millis(ms)}, available, activity_of))
            ids += std::to_string(static_cast<std::uint64_t>(id));
        return ids;
    }
};

}  // namespace

TEST_CASE_METHOD(RenewalRig, "clients with keyed passwords reconnect one after the other, busy ones last",
                 "[session][passwords]") {
    busy = ConnectionId{1};
    begin();
    CHECK(due_at(999).empty());
    CHECK(due_at(1750) == "2");
    CHECK(due_at(3999) == "3");
    CHECK(due_at(4000) == "1");
    CHECK(due_at(5000).empty());
}

TEST_CASE_METHOD(RenewalRig, "a renewal that may take a single ms closes all clients at once", "[session][passwords]") {
    begin(1);
    CHECK(due_at(0) == "123");
}

TEST_CASE_METHOD(RenewalRig, "no client is sent away once it could arrive at the ZooKeeper server",
                 "[session][passwords]") {
    REQUIRE(renewal.update_members(true));
    begin();
    CHECK(due_at(5000, false).empty());
    SECTION("just in time") { CHECK(due_at(7999) == "123"); }
    SECTION("too late") { CHECK(due_at(8000).empty()); }
}

}  // namespace zabd::session
