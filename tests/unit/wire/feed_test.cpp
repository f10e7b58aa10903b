#include "wire/feed.hpp"

#include "tests/catch.hpp"

namespace zabd::wire::feed_test {
namespace {

TEST_CASE("a position is a history and a zxid", "[wire][feed]") {
    const auto [text, position] = GENERATE(table<std::string, Position>({
        {"00000000000000ab-0x200000007", {HistoryId{0xab}, Zxid::of(2, 7)}},
        {"0000000000000000-0x0", {}},
    }));
    CHECK(position_text(position) == text);
    CHECK(parse_position(text) == position);
}

TEST_CASE("any other text is no position", "[wire][feed]") {
    const std::string text =
        GENERATE("", "-", "7", "0x7", "ab-0x7", "00000000000000ab-", "00000000000000ab-0x7 ", "-0x7");
    CAPTURE(text);
    CHECK_FALSE(parse_position(text));
}

TEST_CASE("the paths of entries are relative to the root", "[wire][feed]") {
    const auto [root, path, relative] = GENERATE(table<std::string, std::string, std::string>(
        {{"/", "/", ""}, {"/", "/a", "/a"}, {"/a", "/a", ""}, {"/a", "/a/b/c", "/b/c"}}));
    CHECK(relative_path(root, path) == relative);
    CHECK(absolute_path(root, relative) == path);
}

}  // namespace
}  // namespace zabd::wire::feed_test
