#include "base/plain_text.hpp"

#include "tests/catch.hpp"

namespace zabd {
namespace {

using namespace std::string_literals;

TEST_CASE("a byte order mark and the CR of CRLF are dropped", "[text]") {
    CHECK(plain_text("\xef\xbb\xbfx\r\n\r\n\xf0\x9f\x98\x80\r\nz").value() == "x\n\n\xf0\x9f\x98\x80\nz");
    CHECK(plain_line("\xef\xbb\xbfx\r", true).value() == "x");
    CHECK(plain_line("y\r", false).value() == "y");
}

TEST_CASE("other bytes stay as they are", "[text]") {
    const auto bytes = GENERATE(""s, "1"s, "1\r"s, "ann:\xe4\xff\n"s, "x\ny\rz\n"s, "xy\0z"s);
    CHECK(plain_text(bytes).value() == bytes);
    CHECK(plain_line("\xff\xfey\rz", false).value() == "\xff\xfey\rz");
}

TEST_CASE("UTF-16 is refused by name, with or without a mark", "[text]") {
    const auto bytes = GENERATE("\xff\xfex\0"s, "\xfe\xff\0x"s, "x\0y\0"s, "\0x\0y"s);
    for (const auto& text : {plain_text(bytes), plain_text(bytes, LoneCr::kKept), plain_line(bytes, true)}) {
        REQUIRE_FALSE(text.has_value());
        CHECK(text.error().where == "is in UTF-16. Convert it with iconv -f UTF-16 -t UTF-8");
    }
}

TEST_CASE("lines that end with CR alone are refused, unless the parser knows them", "[text]") {
    const auto bytes = GENERATE("# users\rann:x\r"s, "# users\rann:x\rappended:y\n"s);
    REQUIRE_FALSE(plain_text(bytes).has_value());
    CHECK(plain_text(bytes).error().where.starts_with("has lines that end with CR alone"));
    CHECK(plain_text(bytes, LoneCr::kKept).value() == bytes);
}

}  // namespace
}  // namespace zabd
