#include "storage/checkpoint/read_ahead.hpp"

#include "tests/catch.hpp"

using zabd::storage::ReadAhead;

TEST_CASE("parts come in order, and then the end", "[storage][read_ahead]") {
    ReadAhead<int> parts([read = 0]() mutable { return read < 100 ? std::optional(read++) : std::nullopt; });
    for (int part = 0; part < 100; ++part) REQUIRE(parts.next() == part);
    CHECK_FALSE(parts.next());
    CHECK_FALSE(parts.next());
}

TEST_CASE("at most two parts are read ahead, and the caller may give up", "[storage][read_ahead]") {
    int read = 0;
    CHECK(ReadAhead<int>([&] { return ++read; }).next() == 1);
    CHECK(read <= 3);
}
