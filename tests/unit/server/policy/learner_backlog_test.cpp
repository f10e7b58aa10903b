#include "server/policy/learner_backlog.hpp"

#include "tests/catch.hpp"

using namespace zabd;
using namespace zabd::server;

TEST_CASE("records are a backlog until they are durable, also if the log never has them all", "[server][backlog]") {
    LearnerBacklog backlog;
    for (std::uint32_t counter = 1; counter <= 1000; ++counter)
        backlog.note_record(Zxid::of(1, counter), 1024 - LearnerBacklog::kRecordBytes);
    CHECK(backlog.bytes() == 1000 << 10);
    backlog.note_durable(Zxid::of(1, 650));
    CHECK(backlog.bytes() == 360 << 10);
    backlog.note_durable(Zxid::of(1, 1000));
    CHECK(backlog.bytes() == 0);
}
