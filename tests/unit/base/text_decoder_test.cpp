#include "base/text_decoder.hpp"

#include "tests/catch.hpp"

namespace zabd {
namespace {

using namespace std::string_literals;

TEST_CASE("text is decoded alike, wherever its bytes are split", "[text]") {
    const auto bytes = GENERATE("x\n\xf0\x9f\x98\x80\n"s, "\xef\xbb\xbfx\r\n\xf0\x9f\x98\x80\r\n"s,
                                "x\r\xf0\x9f\x98\x80\r"s, "\xff\xfex\0\r\0\n\0\x3d\xd8\0\xde\n\0"s,
                                "\xfe\xff\0x\0\n\xd8\x3d\xde\0\0\n"s, "x\0\n\0\x3d\xd8\0\xde\n\0"s);
    for (std::size_t split = 0; split <= bytes.size(); ++split) {
        TextDecoder decoder;
        auto text = decoder.feed(bytes.substr(0, split), false).value();
        text += decoder.feed(bytes.substr(split), true).value();
        CHECK(text == "x\n\xf0\x9f\x98\x80\n");
    }
}

TEST_CASE("Latin-1 and a return inside a line stay", "[text]") {
    CHECK(decode_text("\xe4\rx\n").value() == "\xe4\rx\n");
}

TEST_CASE("UTF-32 and broken UTF-16 are refused", "[text]") {
    const auto bytes =
        GENERATE("\xff\xfe\0\0x\0\0\0"s, "\xff\xfex"s, "\xff\xfex\0x=1\n"s, "\xff\xfe\x3d\xd8x\0"s, "\xff\xfe\0\xde"s);
    CHECK_FALSE(decode_text(bytes).has_value());
}

}  // namespace
}  // namespace zabd
