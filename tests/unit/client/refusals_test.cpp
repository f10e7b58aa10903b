#include "client/refusals.hpp"

#include "tests/catch.hpp"

namespace zabd::client {

TEST_CASE("a server that keeps refusing is asked once a second", "[client][refusals]") {
    Refusals refusals;
    const auto asks = [&](const char* server, int ms) {
        return refusals.add(server, Instant(std::chrono::milliseconds(ms)));
    };
    CHECK_FALSE(asks("a", 0));
    CHECK_FALSE(asks("b", 10));
    CHECK(asks("a", 1000));
    CHECK(asks("b", 1010));
    CHECK_FALSE(asks("a", 1999));
    refusals.clear();
    CHECK_FALSE(asks("a", 5000));
}

TEST_CASE("only a server with a quorum counts as behind", "[client][refusals]") {
    CHECK(zxid_if_behind("Zxid: 0x1f\nMode: follower\n", Zxid{32}) == Zxid{31});
    for (const auto* reply :
         {"Zxid: 0x20\nMode: leader\n", "Zxid: 0x1\nMode: read-only\n", "not currently serving\n", ""})
        CHECK_FALSE(zxid_if_behind(reply, Zxid{32}));
}

}  // namespace zabd::client
