#include "server/sync_backlog.hpp"

#include "tests/catch.hpp"

using namespace zabd;
using namespace zabd::server;

TEST_CASE("a snapshot and the records after it are a backlog until they are written", "[server][sync_backlog]") {
    constexpr auto kMany = SyncBacklog::kBytesMax;
    SyncBacklog backlog;
    backlog.begin();
    CHECK_FALSE(backlog.is_full(kMany - 1, {}));
    CHECK(backlog.is_full(kMany, {}));

    backlog.note_record(Zxid::of(1, 2), kMany);
    CHECK(backlog.is_full(0, Zxid::of(1, 1)));
    CHECK_FALSE(backlog.is_full(0, Zxid::of(1, 2)));

    backlog.end();
    backlog.note_record(Zxid::of(1, 3), kMany);
    CHECK_FALSE(backlog.is_full(kMany, {}));
}
