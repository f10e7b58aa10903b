#include "base/number.hpp"

#include "tests/catch.hpp"

#include <cstdint>
#include <string_view>

using namespace zabd;

TEST_CASE("a number is the whole text, and fits its type", "[base][number]") {
    CHECK(parse_number<std::uint16_t>("65535") == 65535);
    CHECK(parse_number<int>("-007") == -7);
    CHECK(parse_number<int>("fF", 16) == 255);
    for (const auto* text : {"", "65536", "-1", "+1", " 1", "1 ", "1x", "0x1"})
        CHECK_FALSE(parse_number<std::uint16_t>(text));
}

TEST_CASE("a zxid begins with 0x and has up to 64 bits", "[base][number]") {
    CHECK(parse_hex("0x200000007") == 0x200000007u);
    CHECK(parse_hex("0xffffffffffffffff") == UINT64_MAX);
    for (const auto* text : {"", "0x", "7", "0x-1", "0x7g", "0x10000000000000000"}) CHECK_FALSE(parse_hex(text));
}

TEST_CASE("numbers are taken from the start of a text, which a failure leaves as it is", "[base][number]") {
    std::string_view text = "12-34s";
    CHECK(leading_number<int>(text) == 12);
    CHECK_FALSE(take_number_before<int>('/', text));
    CHECK(take_number_before<int>('-', text) == 12);
    CHECK(take_number<int>(text) == 34);
    CHECK_FALSE(take_number<int>(text));
    CHECK(text == "s");
}
