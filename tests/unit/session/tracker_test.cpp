#include "session/tracker.hpp"

#include "tests/catch.hpp"

#include <vector>

namespace zabd::session {
namespace {

/// Member 1, without a role. One session of 4 s has begun there.
struct TrackerRig {
    static constexpr SessionId kSession{(std::int64_t{1} << 56) + 7};
    static constexpr Millis kTimeout{4000};

    TrackerRig() {
        tracker.join_ensemble();
        tracker.open(kSession, kTimeout, false);
    }
    /// Lets time pass until the session expires, and returns the ms. `each_step` gets the ms so far.
    int time_to_expiry(const std::function<void(int)>& each_step = [](int) {}) {
        for (int now = 0; now < 60'000; now += 50) {
            tracker.check_invariants(0);
            tracker.find_expired();
            if (tracker.take_expired() == kSession) return now;
            each_step(now);
            tracker.advance_clock(Millis(50));
        }
        return -1;
    }

    Tracker tracker{ServerId{1}, Millis(100)};
};

}  // namespace

TEST_CASE_METHOD(TrackerRig, "a learner that is lost renews the sessions that it may still answer", "[tracker]") {
    // Which learners report the session, in order; and whether it is renewed when learner 1 is lost.
    const auto [reporters, renewed] = GENERATE(table<std::vector<std::uint64_t>, bool>({
        {{1}, true},
        {{2}, false},
        {{1, 2}, true},  // the client has moved from 2 to 1, and the last report of 2 came late
        {{1, 2, 2}, false},
    }));
    CAPTURE(reporters);
    tracker.begin_serving({.leads = true});
    for (const auto link : reporters)
        tracker.note_report(LinkId{link}, std::vector{wire::SessionTouch{kSession, 4000}});
    const auto time = time_to_expiry([this](int now) {
        tracker.note_report(LinkId{2}, {});
        if (now <= 1000) tracker.note_report(LinkId{1}, {});
        if (now == 1000) tracker.learner_lost(LinkId{1});
    });
    CHECK(time == (renewed ? 5100 : 4100));
}

TEST_CASE_METHOD(TrackerRig, "a new leader gives the full timeout, unless it knows of missed heartbeats", "[tracker]") {
    struct Case {
        const char* name;
        int silent_ms;
        bool moved, saw_all_attachments;
        int expires_ms;
    };
    const auto c = GENERATE(values<Case>({
        {"silent for half of the timeout", 2000, false, true, 4100},
        {"silent for longer", 3000, false, true, 1100},
        {"the client has moved", 3000, true, true, 4100},
        {"the client may have moved", 3000, false, false, 4100},
    }));
    CAPTURE(c.name);
    if (c.moved) tracker.attach(kSession, {ServerId{2}, Zxid{5}});
    tracker.advance_clock(Millis(c.silent_ms));
    tracker.begin_serving({.leads = true, .saw_all_attachments = c.saw_all_attachments});
    CHECK(time_to_expiry() == c.expires_ms);
}

TEST_CASE_METHOD(TrackerRig, "a session past its deadline expires, unless it was heard or is closing", "[tracker]") {
    tracker.begin_serving({.leads = true});
    tracker.advance_clock(2 * kTimeout);
    tracker.find_expired();
    REQUIRE(tracker.has_expired());
    bool expires = false;
    SECTION("heard") { tracker.touch(kSession, kTimeout); }
    SECTION("closing") { tracker.propose_close(kSession); }
    SECTION("the role has ended") { tracker.stop_serving(); }
    SECTION("silent") { expires = true; }
    CHECK(tracker.take_expired().has_value() == expires);
    CHECK(tracker.is_expiring(kSession) == expires);
    CHECK(tracker.expired_count() == (expires ? 1 : 0));
}

TEST_CASE_METHOD(TrackerRig, "a learner reports each touched session once, and keeps no deadline", "[tracker]") {
    tracker.begin_serving({});
    tracker.touch(kSession, kTimeout);
    tracker.touch(kSession, kTimeout);
    CHECK(tracker.take_report().view() == wire::encoded(wire::SessionTouch{kSession, 4000}));
    CHECK(tracker.take_report().view().empty());
    CHECK(tracker.expiry().size() == 0);
}

TEST_CASE_METHOD(TrackerRig, "proposals for sessions count until they are discarded", "[tracker]") {
    constexpr SessionId kNew{8};
    tracker.propose_open(kNew);
    tracker.propose_attach(kSession, {ServerId{2}, Zxid{5}}, true);
    tracker.propose_close(kSession);
    const bool discarded = GENERATE(false, true);
    if (discarded) tracker.discard_proposals();
    CHECK(tracker.accepts(kNew) == !discarded);
    CHECK(tracker.accepts(kSession) == discarded);
    CHECK(tracker.attachments().elsewhere(kSession, ServerId{1}) == !discarded);
    CHECK(tracker.table().size() == 1);
}

TEST_CASE_METHOD(TrackerRig, "the end of a session reaches every part", "[tracker]") {
    tracker.begin_serving({.leads = true});
    tracker.attach(kSession, {ServerId{1}, Zxid{5}});
    tracker.propose_close(kSession);
    tracker.close(kSession);
    tracker.check_invariants(0);
    CHECK_FALSE(tracker.knows(kSession));
    CHECK_FALSE(tracker.attachments().elsewhere(kSession, ServerId{2}));
    CHECK(tracker.own().with_missed_heartbeats(Instant{kTimeout}).empty());
    CHECK(tracker.expiry().size() == 0);
}

}  // namespace zabd::session
