#include "base/text.hpp"
#include "tests/catch.hpp"

using zabd::printable;

TEST_CASE("foreign text cannot forge a line or command a terminal", "[server][printable]") {
    CHECK(printable("plain /path=1") == "plain /path=1");
    CHECK(printable("a\nb\r\x1b[2J\x7f") == "a\\x0ab\\x0d\\x1b[2J\\x7f");
    CHECK(printable("\xe2\x80\xa8") == "\\xe2\\x80\\xa8");
    CHECK(printable(std::string(201, 'x')) == std::string(200, 'x') + "...");
}

TEST_CASE("take_until takes one part and its separator", "[text]") {
    std::string_view text = "a,;b";
    CHECK(zabd::take_until(",;", text) == "a");
    CHECK(zabd::take_until(",;", text).empty());
    CHECK(zabd::take_until(",", text) == "b");
    CHECK(text.empty());
}
