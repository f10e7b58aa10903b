#include "server/policy/leader_throttle.hpp"

#include "tests/catch.hpp"

using namespace zabd;
using namespace zabd::server;

TEST_CASE("a learner does not read its leader while its backlog is full", "[server][policy]") {
    const Instant began{};
    const auto zxid = Zxid::of(1, 1);
    LeaderThrottle throttle;
    throttle.set_limit(LearnerBacklog::kRecordBytes);
    throttle.on_dialled(LinkId{7});
    CHECK(!throttle.full({}));
    CHECK(throttle.full({.install_queue_bytes = LearnerBacklog::kRecordBytes}));
    throttle.note_record({zxid, {}});
    REQUIRE(throttle.poll({}, began));
    CHECK(!throttle.reading());

    SECTION("until the disk has caught up") {
        CHECK(!throttle.poll({.zxid_durable = zxid}, began));
        CHECK(throttle.reading());
    }
    SECTION("and keeps the link alive for a limited time") {
        const auto end = began + LeaderThrottle::kKeepAliveMax;
        CHECK(throttle.keep_alive(end - Millis(1)).has_value());
        CHECK(throttle.poll({}, end));
        CHECK(!throttle.keep_alive(end));
    }
    SECTION("until that link closes") {
        throttle.on_closed(LinkId{8});
        CHECK(throttle.poll({}, began));
        throttle.on_closed(LinkId{7});
        CHECK(!throttle.keep_alive(began));
        CHECK(!throttle.poll({}, began));
    }
}
