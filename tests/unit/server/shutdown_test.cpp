#include "server/shutdown.hpp"

#include "tests/catch.hpp"

using zabd::server::Shutdown;
using namespace std::chrono_literals;

TEST_CASE("a drain waits for requests until its first deadline", "[server][shutdown]") {
    Shutdown shutdown;
    REQUIRE(shutdown.begin_drain(Shutdown::Time(2s)));
    CHECK_FALSE(shutdown.begin_drain(Shutdown::Time(9s)));
    CHECK_FALSE(shutdown.end_drain(true, Shutdown::Time(1s)));
    SECTION("all are answered") { CHECK(shutdown.end_drain(false, Shutdown::Time(1s))); }
    SECTION("the time is over") { CHECK(shutdown.end_drain(true, Shutdown::Time(2s))); }
    CHECK_FALSE(shutdown.draining());
}

TEST_CASE("no drain follows a take-over", "[server][shutdown]") {
    Shutdown shutdown;
    shutdown.close_at_once();
    CHECK_FALSE(shutdown.begin_drain({}));
}

TEST_CASE("a stop cancels the reopening, but not the work on the closed data", "[server][shutdown]") {
    Shutdown shutdown;
    bool done = false;
    shutdown.plan_reopening([&] { done = true; });
    CHECK(shutdown.reopens());
    shutdown.cancel_reopening();
    shutdown.do_work();
    CHECK(done);
    CHECK_FALSE(shutdown.reopens());
}
