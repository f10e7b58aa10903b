// Voters whose disks hang or are full.
#include "tests/catch.hpp"
#include "tests/unit/zab/test_election.hpp"

namespace zabd::zab {
namespace {

using wire::Notification;
using wire::PeerState;

TEST_CASE("nobody waits for a voter that abstains, and nobody answers it", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5), 1);
    node.looking(kTwo, 2, 0x100000005, 1, 1);
    node.looking(kTwo, 2, 0x100000005, 1, 1);
    CHECK_FALSE(node.election.winner());  // server 3 may have a better vote
    node.hear(kThree, {});
    CHECK_FALSE(node.received());
    CHECK(node.election.winner() == kTwo);
}

TEST_CASE("a server that cannot vote says so, and answers who looks for a leader", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5), 1);
    node.election.leave();
    node.looking(kTwo, 2, 0x100000005, 1, 1);
    CHECK_FALSE(node.received());
    node.out.clear();
    node.election.abstain(node.out);
    REQUIRE(node.received());
    CHECK(node.received()->notification.leader == wire::kNoVote);
    node.looking(kTwo, 2, 0x100000005, 1, 1);
    REQUIRE(node.received());
    CHECK(node.received()->to == std::vector{kTwo});
    CHECK_FALSE(node.election.winner());
}

TEST_CASE("a server that abstains sends no old vote when it loses its former successor", "[zab][election]") {
    TestElection node;
    node.election.begin(node.now, {.zxid = Zxid::of(1, 5), .current_epoch = 1, .successor = kTwo}, node.out);
    node.looking(kTwo, 2, 0x100000005, 1, 1);
    node.looking(kThree, 2, 0x100000005, 1, 1);
    REQUIRE(node.election.winner() == kTwo);
    node.election.leave();
    node.election.abstain(node.out);
    node.out.clear();
    node.election.on(node.now, ElectionLink{kTwo, false}, node.out);
    CHECK_FALSE(node.received());
    CHECK(node.election.notification().leader == wire::kNoVote);
}

TEST_CASE("between equal histories a voter with room on its disk wins, for a second", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5), 1);
    Notification full{PeerState::kLooking, 3, 0x100000005, 1, 1};
    full.zabd = wire::NotificationExtension{.disk_full = true};
    node.hear(kThree, full);
    CHECK(node.election.notification().leader == 1);
    SECTION("a better history wins all the same") {
        full.zxid = 0x100000006;
        node.hear(kThree, full);
    }
    SECTION("a ZooKeeper server does not know this rule, so it ends") { node.wait(Millis(1000)); }
    CHECK(node.election.notification().leader == 3);
}

TEST_CASE("a leader that nobody follows yet still gets votes", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5), 1);
    Notification leading{PeerState::kLeading, 2, 0x100000005, 1, 1};
    leading.zabd.emplace();
    node.hear(kTwo, leading);
    node.hear(kThree, {});
    CHECK(node.election.winner() == kTwo);
}

}  // namespace
}  // namespace zabd::zab
