#include "net/connection_limiter.hpp"

#include "tests/catch.hpp"

using zabd::net::ConnectionLimiter;

TEST_CASE("an address has at most its share of connections", "[net]") {
    ConnectionLimiter limiter{{.per_address_max = 2, .total_max = 0}};
    CHECK(limiter.try_admit("a"));
    CHECK(limiter.try_admit("a"));
    CHECK_FALSE(limiter.try_admit("a"));
    CHECK(limiter.try_admit("b"));
    limiter.release("a");
    CHECK(limiter.try_admit("a"));
    CHECK(limiter.total() == 3);
}

TEST_CASE("all addresses together have at most the total", "[net]") {
    ConnectionLimiter limiter{{.per_address_max = 0, .total_max = 2}};
    CHECK(limiter.try_admit("a"));
    CHECK(limiter.try_admit("b"));
    CHECK_FALSE(limiter.try_admit("c"));
    limiter.release("a");
    CHECK(limiter.try_admit("c"));
}

TEST_CASE("a TLS handshake takes a second descriptor", "[net][admission]") {
    ConnectionLimiter limiter({.descriptors_max = 3});
    REQUIRE(limiter.try_admit("a"));
    REQUIRE(limiter.try_admit_handshake());
    REQUIRE(limiter.try_admit("b"));
    CHECK_FALSE(limiter.try_admit_handshake());
    CHECK_FALSE(limiter.try_admit("c"));
    limiter.release_handshake();
    CHECK(limiter.try_admit("c"));
}
