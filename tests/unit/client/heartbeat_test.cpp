#include "client/heartbeat.hpp"

#include "tests/catch.hpp"

namespace zabd::client::tests {

using namespace std::chrono_literals;

TEST_CASE("one ping goes out after a third of the timeout, and its reply counts from then", "[client][heartbeat]") {
    Heartbeat heartbeat(30s);
    heartbeat.connected(Instant(1s));
    heartbeat.granted(9s);
    CHECK(heartbeat.session_deadline() == Instant(10s));
    CHECK(heartbeat.next_wakeup() == Instant(4s));
    CHECK_FALSE(heartbeat.ping_due(Instant(3999ms)));
    REQUIRE(heartbeat.ping_due(Instant(4s)));

    heartbeat.pinged(Instant(4s));
    CHECK_FALSE(heartbeat.ping_due(Instant(6s)));
    CHECK(heartbeat.next_wakeup() == Instant(7s));
    CHECK(heartbeat.server_is_silent(Instant(7s)));

    heartbeat.received(Instant(6s));
    heartbeat.ping_answered();
    heartbeat.answered(Instant(2s));
    CHECK_FALSE(heartbeat.server_is_silent(Instant(7s)));
    CHECK(heartbeat.session_deadline() == Instant(13s));
}

}  // namespace zabd::client::tests
