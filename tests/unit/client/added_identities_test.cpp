#include "client/added_identities.hpp"

#include "tests/catch.hpp"
#include "tests/unit/client/dialogue.hpp"

namespace zabd::client::tests {

TEST_CASE("an identity whose call is cancelled is still sent, and takes its reply", "[client][identities]") {
    AddedIdentities identities;
    identities.add(1, "one", Dialogue::call(nullptr), Instant(1s));
    identities.add(2, "two", Dialogue::call(nullptr), Instant(2s));
    std::vector<RequestNumber> late;
    CHECK(identities.find_late(Instant(1s), late) == Instant(2s));
    CHECK(identities.cancel(late).size() == 1);

    std::string bytes;
    identities.append_frames(bytes);
    CHECK(bytes == framed("one") + framed("two"));
    CHECK_FALSE(identities.answer().value());
    CHECK(identities.answer().value());
    CHECK_FALSE(identities.answer().has_value());
    CHECK_FALSE(identities.has_calls());
    identities.connected();
    CHECK(identities.answer().has_value());
}

}  // namespace zabd::client::tests
