#include "base/token_text.hpp"

#include "base/text.hpp"
#include "tests/catch.hpp"

#include <string>

namespace zabd {

TEST_CASE("a pasted token is found, and shown without its digits", "[base]") {
    const std::string digits(32, 'a');
    const auto issued = "zabd_" + digits + digits;
    CHECK(without_tokens("token:" + issued + ":cdrwa") == "token:zabd_...:cdrwa");
    CHECK(without_tokens(issued + " token:" + digits + ", addauth token " + digits) ==
          "zabd_... token:..., addauth token ...");
    CHECK(printable("digest:bob:" + issued) == "digest:bob:zabd_...");
    for (const auto& text : {digits, "token:" + digits.substr(1), std::string("/zookeeper/zabd_credentials/") + digits,
                             std::string("zabd_"), std::string()}) {
        CHECK(!has_token(text));
        CHECK(without_tokens(text) == text);
    }
}

}  // namespace zabd
