#include "client/event_replay.hpp"

#include "tests/catch.hpp"

namespace zabd::client::tests {

TEST_CASE("of a transaction's events, as many are repetitions as had arrived", "[client][replay]") {
    EventReplay replay;
    for (const auto zxid : {Zxid(4), Zxid(5), Zxid(5)}) CHECK_FALSE(replay.is_duplicate(zxid));
    replay.connected();
    replay.rearm(2);
    for (const auto zxid : {Zxid(4), Zxid(5), Zxid(5)}) CHECK(replay.is_duplicate(zxid));
    for (const auto zxid : {Zxid(5), Zxid(6), kZxidUnknown}) CHECK_FALSE(replay.is_duplicate(zxid));
    CHECK_FALSE(replay.rearmed());
    CHECK(replay.rearmed());
    CHECK_FALSE(replay.rearmed());
}

}  // namespace zabd::client::tests
