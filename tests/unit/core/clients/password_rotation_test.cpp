#include "core/clients/password_rotation.hpp"

#include "tests/catch.hpp"

#include <cstdint>
#include <string>

namespace zabd::core {
namespace {

/// Four open clients. The last has ZooKeeper's password. A renewal closes clients from 1 s to 4 s, and ends at 8 s.
struct RenewalRig {
    Options options;
    Now now{};
    ConnectionTable table;
    PasswordRotation renewal{options, now, table};
    Outputs out;
    bool (*is_busy)(const Client&) = [](const Client&) { return false; };

    RenewalRig() {
        for (std::uint64_t id = 1; id <= 4; ++id) {
            auto& client = table.add(ConnectionId{id});
            client.phase = Client::Phase::kOpen;
            client.keyed_password = id != 4;
        }
    }
    /// Their ids, as digits.
    std::string due_at(int ms, bool available = true) {
        now.monotonic = Instant{Millis(ms)};
        std::string ids;
        for (const auto* client : renewal.take_due(available, is_busy))
            ids += std::to_string(static_cast<std::uint64_t>(client->id));
        return ids;
    }
};

}  // namespace

TEST_CASE_METHOD(RenewalRig, "clients with keyed passwords reconnect one after the other, busy ones last",
                 "[core][passwords]") {
    is_busy = [](const Client& client) { return client.id == ConnectionId{1}; };
    renewal.key_rotated({}, out);
    CHECK(due_at(999).empty());
    CHECK(due_at(2000) == "2");
    CHECK(due_at(3999) == "3");
    CHECK(due_at(4000) == "1");
    CHECK(due_at(5000).empty());
}

TEST_CASE_METHOD(RenewalRig, "a renewal that may take a single ms closes all clients at once", "[core][passwords]") {
    options.sessions.renewal_max = Millis(1);
    renewal.key_rotated({}, out);
    CHECK(due_at(0) == "123");
}

TEST_CASE_METHOD(RenewalRig, "no client is sent away once it could arrive at the ZooKeeper server",
                 "[core][passwords]") {
    renewal.update_members(true, {}, out);
    CHECK(due_at(5000, false).empty());
    SECTION("just in time") { CHECK(due_at(7999) == "123"); }
    SECTION("too late") { CHECK(due_at(8000).empty()); }
}

}  // namespace zabd::core
