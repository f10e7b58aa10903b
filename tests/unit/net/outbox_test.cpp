#include "net/outbox.hpp"

#include "tests/catch.hpp"

#include <random>

using zabd::net::Outbox;

TEST_CASE("bytes leave an outbox in the order in which they were appended", "[net]") {
    std::mt19937 random{1};
    Outbox outbox;
    std::string put, got;
    for (int i = 0; i < 2000; ++i) {
        const std::string bytes(random() % 50, static_cast<char>('a' + random() % 26));
        outbox.append(bytes);
        put += bytes;
        const auto size = random() % (outbox.size() + 1);
        got += outbox.waiting().substr(0, size);
        outbox.consume(size);
        REQUIRE(outbox.size() == put.size() - got.size());
    }
    got += outbox.waiting();
    CHECK(got == put);
}

TEST_CASE("an empty outbox hands its buffer to another outbox", "[net]") {
    Outbox one, two;
    CHECK_FALSE(one.owns_buffer());
    one.append(std::string(1000, 'x'));
    one.consume(1000);
    REQUIRE(one.empty());
    two.adopt(one.release());
    CHECK_FALSE(one.owns_buffer());
    CHECK(two.owns_buffer());
    two.append("y");
    CHECK(two.waiting() == "y");
}

TEST_CASE("the rest of a large answer does not keep its buffer", "[net][outbox]") {
    zabd::net::Outbox outbox;
    outbox.append(std::string(1 << 20, 'x') + "rest");
    outbox.consume(1 << 20);
    CHECK(outbox.waiting() == "rest");
    CHECK(outbox.capacity() < 100);
}
