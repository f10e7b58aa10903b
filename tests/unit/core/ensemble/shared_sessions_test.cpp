#include "core/ensemble/shared_sessions.hpp"

#include "tests/catch.hpp"

namespace zabd::core {

TEST_CASE("a learner that is lost renews the sessions that it may still answer", "[core][sessions]") {
    // Which learners report the session, in order; and whether it is renewed when learner 1 is lost.
    const auto [reporters, renewed] = GENERATE(table<std::vector<std::uint64_t>, bool>({
        {{1}, true},
        {{2}, false},
        {{1, 2}, true},  // the client has moved from 2 to 1, and the last report of 2 came late
        {{1, 2, 2}, false},
    }));
    CAPTURE(reporters);
    SharedSessions sessions(Millis(100));
    sessions.begin_leading({});
    for (const auto link : reporters) sessions.touch_through(LinkId{link}, SessionId{7}, Millis(4000));
    int now = 0;
    for (; sessions.find_expired(), !sessions.next_expired(); now += 50) {
        sessions.note_report(LinkId{2});
        if (now <= 1000) sessions.note_report(LinkId{1});
        if (now == 1000) sessions.miss(LinkId{1});
        sessions.advance_clock(Millis(50));
    }
    CHECK(now == (renewed ? 5100 : 4100));
}

}  // namespace zabd::core
