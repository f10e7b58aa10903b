// Voters whose disks hang or are full.
#include "tests/catch.hpp"
#include "tests/unit/zab/booth.hpp"

namespace zabd::zab {
namespace {

using wire::Notification;
using wire::PeerState;

TEST_CASE("nobody waits for a voter that abstains, and nobody answers it", "[zab][election]") {
    Booth booth;
    booth.begin(Zxid::of(1, 5), 1);
    booth.looking(kTwo, 2, 0x100000005, 1, 1);
    booth.looking(kTwo, 2, 0x100000005, 1, 1);
    CHECK_FALSE(booth.election.winner());  // server 3 may have a better vote
    booth.hear(kThree, {});
    CHECK_FALSE(booth.said());
    CHECK(booth.election.winner() == kTwo);
}

TEST_CASE("a server that cannot vote says so, and answers who looks for a leader", "[zab][election]") {
    Booth booth;
    booth.begin(Zxid::of(1, 5), 1);
    booth.election.leave();
    booth.looking(kTwo, 2, 0x100000005, 1, 1);
    CHECK_FALSE(booth.said());
    booth.out.clear();
    booth.election.abstain(booth.out);
    REQUIRE(booth.said());
    CHECK(booth.said()->notification.leader == wire::kNoVote);
    booth.looking(kTwo, 2, 0x100000005, 1, 1);
    REQUIRE(booth.said());
    CHECK(booth.said()->to == std::vector{kTwo});
    CHECK_FALSE(booth.election.winner());
}

TEST_CASE("a server that abstains sends no old vote when it loses its former successor", "[zab][election]") {
    Booth booth;
    booth.election.begin(booth.now, {.zxid = Zxid::of(1, 5), .current_epoch = 1, .successor = kTwo}, booth.out);
    booth.looking(kTwo, 2, 0x100000005, 1, 1);
    booth.looking(kThree, 2, 0x100000005, 1, 1);
    REQUIRE(booth.election.winner() == kTwo);
    booth.election.leave();
    booth.election.abstain(booth.out);
    booth.out.clear();
    booth.election.on(booth.now, ElectionLink{kTwo, false}, booth.out);
    CHECK_FALSE(booth.said());
    CHECK(booth.election.notification().leader == wire::kNoVote);
}

TEST_CASE("between equal histories a voter with room on its disk wins, for a second", "[zab][election]") {
    Booth booth;
    booth.begin(Zxid::of(1, 5), 1);
    Notification full{PeerState::kLooking, 3, 0x100000005, 1, 1};
    full.zabd = wire::NotificationExtension{.disk_full = true};
    booth.hear(kThree, full);
    CHECK(booth.election.notification().leader == 1);
    SECTION("a better history wins all the same") {
        full.zxid = 0x100000006;
        booth.hear(kThree, full);
    }
    SECTION("a ZooKeeper server does not know this rule, so it ends") { booth.wait(Millis(1000)); }
    CHECK(booth.election.notification().leader == 3);
}

TEST_CASE("a leader that nobody follows yet still gets votes", "[zab][election]") {
    Booth booth;
    booth.begin(Zxid::of(1, 5), 1);
    Notification leading{PeerState::kLeading, 2, 0x100000005, 1, 1};
    leading.zabd.emplace();
    booth.hear(kTwo, leading);
    booth.hear(kThree, {});
    CHECK(booth.election.winner() == kTwo);
}

}  // namespace
}  // namespace zabd::zab
