#include "zab/election/peer_timelines.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/test_election.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a server of another ensemble is foreign only to one with records", "[zab][election]") {
    const Membership membership({kOne, kTwo, kThree});
    Bootstrap heard(kOne, membership);
    heard.on(Instant{},
             {kTwo, {.leader = 2, .zxid = 9, .epoch = 1, .zabd = wire::NotificationExtension{.ensemble = 22}}});
    PeerTimelines peer_timelines(kOne, heard);
    peer_timelines.begin({.ensemble = 11}, 1, false, {});
    CHECK(peer_timelines.may_elect({2, 9, 1}, {1, 0, 1}));
    peer_timelines.begin({.ensemble = 11}, 1, true, {});
    CHECK_FALSE(peer_timelines.may_elect({2, 9, 1}, {1, 7, 1}));
    CHECK_FALSE(peer_timelines.foreign(kThree));

    std::vector<Output> out;
    for (const int minute : {0, 9, 10}) peer_timelines.report(Instant(Millis(minute * 60'000)), kTwo, out);
    CHECK(out.size() == 2);

    CHECK(peer_timelines.why_blocked().contains("another ensemble"));
    heard.on(Instant{}, {kTwo, {.leader = 2, .zxid = 0, .zabd = wire::NotificationExtension{.ensemble = 22}}});
    CHECK(peer_timelines.why_blocked().empty());  // it may have said that before we founded the ensemble together
}

TEST_CASE("nobody may lead who lacks the end of the archive, until we have served", "[zab][election]") {
    const auto up_to = [](Counter counter) {
        return Branch{{{TimelineId{1}, Zxid{}, Zxid::of(1, 1)}}, Zxid::of(1, counter), Zxid::of(1, counter)};
    };
    const Membership membership({kOne, kTwo, kThree});
    Bootstrap heard(kOne, membership);
    heard.on(Instant{}, {kTwo, {.leader = 2, .zabd = wire::NotificationExtension{.branch = up_to(6)}}});
    heard.on(Instant{}, {kThree, {.leader = 3, .zabd = wire::NotificationExtension{.branch = up_to(7)}}});
    PeerTimelines peer_timelines(kOne, heard);
    ArchiveEnds archived;
    archived.add({up_to(5)});
    archived.add({up_to(7)});
    peer_timelines.begin({.branch = up_to(5)}, 1, true, archived);
    CHECK_FALSE(peer_timelines.may_lead(kOne));
    CHECK_FALSE(peer_timelines.may_lead(kTwo));
    CHECK(peer_timelines.may_lead(kThree));
    CHECK(peer_timelines.why_blocked().contains("the archive has this history up to zxid=0x100000007"));
    peer_timelines.established({.branch = up_to(7)}, 2);
    CHECK(peer_timelines.may_lead(kTwo));
    CHECK(peer_timelines.why_blocked().empty());
}

}  // namespace
}  // namespace zabd::zab
