#include "tests/catch.hpp"
#include "tests/unit/zab/test_election.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace zabd::zab {
namespace {

using wire::Notification;
using wire::PeerState;

TEST_CASE("it votes for itself, and tells all voters", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5), 1);
    REQUIRE(node.received());
    CHECK(node.received()->to == std::vector{kTwo, kThree});
    Notification expected{PeerState::kLooking, 1, 0x100000005, 1, 1, 2, "version=0"};
    expected.zabd.emplace();
    CHECK(node.received()->notification == expected);
}

TEST_CASE("the higher epoch wins, then the zxid, then the server", "[zab][election]") {
    struct Case {
        std::int64_t leader, zxid, epoch;
        bool wins;
    };
    const auto c = GENERATE(values<Case>({{2, 0x100000005, 1, true},
                                          {2, 0x100000004, 1, false},
                                          {2, 0x100000006, 1, true},
                                          {2, 0x100000001, 2, true},
                                          {2, 0x200000001, 0, false}}));
    TestElection node;
    node.begin(Zxid::of(1, 5), 1);
    node.looking(kTwo, c.leader, c.zxid, 1, c.epoch);
    REQUIRE(node.received());
    CHECK(node.received()->notification.leader == (c.wins ? 2 : 1));
    CHECK(node.received()->to.size() == (c.wins ? 2 : 1));
}

TEST_CASE("one whose vote is worse is told of the better one: it may have missed it while it followed",
          "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5));
    node.looking(kTwo, 2, 0x100000003);
    REQUIRE(node.received());
    CHECK(node.received()->to == std::vector{kTwo});
    CHECK(node.received()->notification.leader == 1);
}

TEST_CASE("one who agrees is told so once in a round: what it was told before may have been replaced on its way",
          "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5));
    node.looking(kTwo, 1, 0x100000005);
    REQUIRE(node.received());
    CHECK(node.received()->to == std::vector{kTwo});
    CHECK(node.received()->notification.leader == 1);
    node.looking(kTwo, 1, 0x100000005);
    CHECK_FALSE(node.received());
    node.looking(kTwo, 1, 0x100000005, 2);
    CHECK(node.received());
}

TEST_CASE("a voter that follows a server which we do not know is said to have other lines, not to be unheard",
          "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5));
    node.wait(Millis(5000));
    node.hear(kTwo, {PeerState::kFollowing, 4, 0x100000005, 1, 1});
    CHECK(node.election.why_no_leader(node.now) ==
          "no leader yet: not heard: server=3. with other server lines than ours: server=2. "
          "Start the voters that are not heard, or open their election ports. Restart each member with the same server "
          "lines. Only if a quorum has lost its data for good, run zabd recover on the best survivor.");
    node.looking(kTwo, 2, 0x100000003, 0);
    CHECK(node.election.why_no_leader(node.now) ==
          "no leader yet: not heard: server=3. "
          "Start the voters that are not heard, or open their election ports.");
}

TEST_CASE("it joins the later round of voters without a history, which would else ignore its vote for ever",
          "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5), 1);
    node.looking(kTwo, 2, -1, 7);
    REQUIRE(node.received());
    CHECK(node.received()->to == std::vector{kTwo, kThree});
    CHECK(node.received()->notification.round == 7);
    CHECK(node.received()->notification.leader == 1);
    node.looking(kTwo, 1, 0x100000005, 7, 1);
    node.looking(kThree, 1, 0x100000005, 7, 1);
    CHECK(node.election.winner() == kOne);
}

TEST_CASE("with all voters heard it is decided at once", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5));
    node.looking(kTwo, 2, 0x100000003);
    CHECK_FALSE(node.election.winner());
    node.looking(kTwo, 1, 0x100000005);
    CHECK_FALSE(node.election.winner());
    node.looking(kThree, 1, 0x100000005);
    CHECK(node.election.winner() == kOne);
}

TEST_CASE("a voter that cannot be reached is not waited for", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5));
    node.looking(kTwo, 1, 0x100000005);
    CHECK_FALSE(node.election.winner());
    node.election.on(node.now, ElectionLink{kThree, false}, node.out);
    CHECK(node.election.winner() == kOne);
}

TEST_CASE("a better vote is waited for while it may come", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5));
    node.looking(kTwo, 1, 0x100000005);
    node.wait(Millis(199));
    CHECK_FALSE(node.election.winner());
    node.wait(Millis(1));
    CHECK(node.election.winner() == kOne);
}

TEST_CASE("Z-56: who is not heard itself is not voted for, whatever others say", "[zab][election]") {
    const auto late = GENERATE(false, true);
    TestElection node;
    node.begin(Zxid::of(1, 5));
    node.looking(kTwo, 3, 0x100000009);
    CHECK(node.received()->notification.leader == 1);
    node.wait(Millis(200));
    CHECK(node.received()->notification.leader == 1);
    if (late) {
        node.looking(kThree, 3, 0x100000009);
        CHECK(node.received()->notification.leader == 3);
        CHECK(node.election.winner() == kThree);
    } else {
        node.looking(kTwo, 2, 0x100000005);
        CHECK(node.received()->notification.leader == 2);
    }
}

TEST_CASE("a later round begins anew, an earlier one is answered", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5));
    node.looking(kTwo, 2, 0x100000001, 7);
    CHECK(node.received()->notification.round == 7);
    CHECK(node.received()->notification.leader == 1);
    node.looking(kThree, 3, 0x100000009, 6);
    CHECK(node.received()->to == std::vector{kThree});
    CHECK(node.received()->notification.leader == 1);
    CHECK_FALSE(node.election.winner());
}

TEST_CASE("Z-55: one that comes late joins when a quorum and the leader itself say so", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5));
    // What a fresh link brings first may be from the last election.
    node.looking(kThree, 3, 0);
    node.hear(kTwo, {PeerState::kFollowing, 3, 0, 4, 2});
    CHECK_FALSE(node.election.winner());
    node.hear(kThree, {PeerState::kLeading, 3, 0x100000002, 9, 2});
    CHECK(node.election.winner() == kThree);
    CHECK(node.election.winner() == kThree);
    node.looking(kTwo, 2, 5, 1);
    CHECK(node.received()->notification.state == PeerState::kFollowing);
    CHECK(node.received()->notification.leader == 3);
}

TEST_CASE("Z-55: one that decided for a server that the others do not follow learns so", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5));
    node.election.on(node.now, ElectionLink{kThree, false}, node.out);
    node.looking(kTwo, 1, 0x100000005);
    REQUIRE(node.election.winner() == kOne);
    node.hear(kTwo, {PeerState::kFollowing, 3, 0x100000009, 2, 1});
    CHECK_FALSE(node.election.superseded());
    node.hear(kThree, {PeerState::kLeading, 3, 0x100000009, 2, 1});
    CHECK(node.election.superseded());
    node.begin(Zxid::of(1, 5));
    node.hear(kTwo, {PeerState::kFollowing, 3, 0x100000009, 2, 1});
    node.hear(kThree, {PeerState::kLeading, 3, 0x100000009, 2, 1});
    CHECK(node.election.winner() == kThree);
    CHECK_FALSE(node.election.superseded());
}

TEST_CASE("Z-54: followers of a leader that does not answer are not believed", "[zab][election]") {
    TestElection node(Membership({kOne, kTwo, kThree, kFour, ServerId{5}}));
    node.begin(Zxid::of(1, 5));
    for (const auto from : {kTwo, kThree, kFour}) node.hear(from, {PeerState::kFollowing, 5, 0, 4, 2});
    CHECK_FALSE(node.election.winner());
}

TEST_CASE("Z-56: a vote for a server that has come again with less, or begins anew, is taken back", "[zab][election]") {
    const auto disk_lost = GENERATE(false, true);
    TestElection node(Membership({kOne, kTwo, kThree, kFour, ServerId{5}}));
    node.begin(Zxid::of(1, 5));
    for (const auto from : {kFour, kThree}) node.looking(from, 4, 0x100000009, 2);
    node.looking(kTwo, 2, 0x100000007, 2);
    REQUIRE(node.received()->notification.leader == 4);
    node.looking(kFour, 4, disk_lost ? -1 : 0x100000009, 1);
    CHECK(node.received()->notification.leader == 2);
    CHECK(node.received()->notification.round == 2);
    node.looking(kFour, 4, disk_lost ? -1 : 0x100000009, 2);
    if (disk_lost) {
        CHECK_FALSE(node.received());
    } else {
        CHECK(node.received()->notification.leader == 4);
    }
}

TEST_CASE("Z-57: what is not of a voter, or for none, is not counted", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5));
    node.looking(kFour, 4, 0x900000000);
    CHECK(node.received()->to == std::vector{kFour});
    for (const std::int64_t leader : {std::int64_t{4}, std::int64_t{-1}, std::int64_t{1} << 40, wire::kNoVote}) {
        node.looking(kTwo, leader, 0x900000000, 1, 9);
        CHECK_FALSE(node.received());
    }
    node.hear(kTwo, {PeerState::kObserving, 3, 0, 1, 0});
    CHECK_FALSE(node.election.winner());
}

TEST_CASE("Z-15: a voter with nothing is counted when all have nothing", "[zab][election]") {
    TestElection node;
    node.begin(std::nullopt);
    CHECK(node.received()->notification.zxid == -1);
    node.looking(kTwo, 2, -1);
    CHECK_FALSE(node.election.forms_new());
    SECTION("all have") {
        node.looking(kThree, 3, -1);
        CHECK_FALSE(node.election.forms_new());
        node.wait(Millis(200));
        CHECK(node.election.forms_new());
        CHECK(node.received()->notification.zxid == 0);
    }
    SECTION("one of them had said so long ago") {
        const auto follows = GENERATE(false, true);
        node.looking(kThree, 3, -1);
        node.wait(Millis(100));
        node.hear(kThree, follows ? Notification{PeerState::kFollowing, 1, 0, 1, 2}
                                  : Notification{PeerState::kLooking, 3, 0x100000001, 1, 1});
        node.wait(Millis(500));
        CHECK_FALSE(node.election.forms_new());
    }
    SECTION("one has more") {
        node.looking(kThree, 3, 0x100000001, 1, 1);
        CHECK_FALSE(node.election.forms_new());
        node.looking(kTwo, 3, 0x100000001, 1, 1);
        node.wait(Millis(500));
        CHECK_FALSE(node.election.winner());
    }
}

TEST_CASE("with db.autocreate=false empty voters form no ensemble", "[zab][election]") {
    TestElection node(Membership({kOne, kTwo, kThree}), false);
    node.begin(std::nullopt);
    for (int n = 0; n < 20; ++n) {
        node.looking(kTwo, 2, -1);
        if (n > 10) node.looking(kThree, 3, -1);
        node.wait(Millis(1000));
    }
    CHECK_FALSE(node.election.forms_new());
    CHECK(node.election.why_no_leader(node.now).contains("create the file initialize"));
}

TEST_CASE("a silent voter is not assumed to be empty", "[zab][election]") {
    TestElection node;
    node.begin(std::nullopt);
    for (int n = 0; n < 60; ++n) {
        node.looking(kTwo, 2, -1);
        node.wait(Millis(1000));
    }
    CHECK_FALSE(node.election.forms_new());
    const auto why = node.election.why_no_leader(node.now);
    CHECK((why.contains("not heard: server=3.") && why.contains("the file initialize")));
    node.looking(kThree, 3, -1);
    node.wait(Millis(1000));
    CHECK(node.election.forms_new());
}

TEST_CASE("evidence of earlier data at one voter keeps all from founding an ensemble", "[zab][election]") {
    const bool here = GENERATE(false, true);
    TestElection node;
    node.election.begin(node.now, {.zxid = std::nullopt, .earlier_data = here ? "See zabd.old." : ""}, node.out);
    CHECK(node.received()->notification.zabd->earlier_data == here);
    node.hear(kTwo, {PeerState::kLooking, 2, -1, 1, 0, 2, "", {{.earlier_data = !here}}});
    node.hear(kThree, {PeerState::kLooking, 3, -1, 1, 0, 2, "", wire::NotificationExtension{}});
    node.wait(Millis(1000));
    CHECK_FALSE(node.election.forms_new());
    const auto why = node.election.why_no_leader(node.now);
    CHECK(why.contains(here ? "See zabd.old." : "evidence of earlier data at server=2"));
    CHECK_FALSE(why.contains("initialize"));
}

TEST_CASE("a voter that waits for its archive follows a quorum, but helps none", "[zab][election]") {
    TestElection node;
    node.election.begin(node.now, {.zxid = std::nullopt, .awaits_archive = true}, node.out);
    CHECK(std::pair(node.received()->notification.zxid, node.received()->notification.epoch) == std::pair(-1L, 1L));
    node.looking(kTwo, 2, -1);
    node.looking(kThree, 3, -1);
    node.wait(Millis(1000));
    CHECK_FALSE(node.election.forms_new());
    node.hear(kTwo, {PeerState::kFollowing, 3, 0x100000009, 2, 1});
    node.hear(kThree, {PeerState::kLeading, 3, 0x100000009, 2, 1});
    CHECK(node.election.winner() == kThree);
}

TEST_CASE("the only voter needs nobody to form an ensemble", "[zab][election]") {
    TestElection node(Membership({kOne}, {kTwo, kThree}));
    node.begin(std::nullopt);
    CHECK(node.election.forms_new());
    CHECK(node.election.winner() == kOne);
}

TEST_CASE("empty voters vote for the one that has a history, once all are there", "[zab][election]") {
    TestElection node;
    node.begin(std::nullopt);
    Notification three{PeerState::kLooking, 3, 0x5, 1, 0};
    three.zabd.emplace();
    node.hear(kThree, three);
    CHECK_FALSE(node.election.winner());
    Notification two{PeerState::kLooking, 2, -1, 1, 0};
    two.zabd.emplace();
    node.hear(kTwo, two);
    REQUIRE(node.received());
    CHECK(node.received()->notification.leader == 3);
    node.hear(kThree, three);
    CHECK_FALSE(node.election.forms_new());
    CHECK_FALSE(node.election.winner() == kOne);
    two.leader = 3;
    two.zxid = 0x5;
    node.hear(kTwo, two);
    CHECK(node.election.winner() == kThree);
}

TEST_CASE("an empty voter keeps its vote when the others decide first, as their leader needs it", "[zab][election]") {
    const bool heard_looking = GENERATE(true, false);
    TestElection node;
    node.begin(std::nullopt);
    const auto hear = [&](ServerId from, Notification received) {
        received.zabd.emplace();
        node.hear(from, received);
    };
    if (heard_looking) {
        hear(kThree, {PeerState::kLooking, 3, 0x5, 1, 0});
        hear(kTwo, {PeerState::kLooking, 2, -1, 1, 0});
    }
    for (int resent = 0; resent < 2; ++resent) {
        hear(kThree, {PeerState::kLeading, 3, 0x5, 1, 0});
        hear(kTwo, {PeerState::kFollowing, 3, 0x5, 1, 0});
    }
    CHECK(node.election.winner() == kThree);
}

TEST_CASE("a server with a history follows no leader of another ensemble", "[zab][election]") {
    const std::uint64_t theirs = GENERATE(0, 7, 8);  // its own is 7; 0: not known
    TestElection node;
    node.begin(Zxid::of(1, 5), 1, 7);
    for (const auto from : {kTwo, kThree}) {
        Notification received{from == kThree ? PeerState::kLeading : PeerState::kFollowing, 3, 0x200000000, 4, 2};
        received.zabd = {.ensemble = theirs, .established = true};
        node.hear(from, received);
    }
    CHECK(node.election.winner().has_value() == (theirs != 8));
}

TEST_CASE("Z-15: servers that lost what they had are no new ensemble", "[zab][election]") {
    TestElection node;
    node.begin(std::nullopt, 3);
    node.looking(kTwo, 2, -1, 1, 3);
    node.looking(kThree, 3, -1, 1, 3);
    node.wait(Millis(500));
    CHECK_FALSE(node.election.forms_new());
    CHECK_FALSE(node.election.winner());
}

TEST_CASE("the first leader of a new ensemble does not stand in its way when nothing was ever logged",
          "[zab][election]") {
    TestElection node;
    node.begin(std::nullopt);
    node.looking(kTwo, 2, -1);
    node.looking(kThree, 3, 0, 1, 1);
    node.wait(Millis(200));
    CHECK(node.election.forms_new());
    CHECK(node.election.epoch_reported() == 1);
}

TEST_CASE("on a new link the vote is told again, while we look", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5));
    node.out.clear();
    node.election.on(node.now, ElectionLink{kTwo, false}, node.out);
    node.election.on(node.now, ElectionLink{kTwo, true}, node.out);
    REQUIRE(node.received());
    CHECK(node.received()->to == std::vector{kTwo});
    CHECK(node.received()->notification.leader == 1);
}

TEST_CASE("an observer answers nobody who looks: they would answer each other for ever", "[zab][election]") {
    TestElection node(Membership({kTwo, kThree, kFour}, {kOne}));
    node.begin(Zxid::of(1, 5));
    node.looking(kTwo, 2, 5, 0);
    CHECK((!node.received() || node.received()->to.size() != 1));
    TestElection voter;
    voter.begin(Zxid::of(1, 5));
    voter.hear(kFour, {PeerState::kObserving, 1, 0, 1, 0});
    CHECK_FALSE(voter.received());
}

TEST_CASE("Z-15: a leader that lost its disk does not lead on because its followers have not noticed",
          "[zab][election]") {
    TestElection node;
    node.begin(std::nullopt);
    node.hear(kTwo, {PeerState::kFollowing, 1, 0x200000001, 1, 2});
    node.hear(kThree, {PeerState::kFollowing, 1, 0x200000001, 1, 2});
    CHECK_FALSE(node.election.winner());
}

TEST_CASE("an observer takes part without a voice", "[zab][election]") {
    TestElection node(Membership({kTwo, kThree, kFour}, {kOne}));
    node.begin(Zxid::of(1, 5));
    CHECK(node.received()->to == std::vector{kTwo, kThree, kFour});
    CHECK(node.received()->notification.leader == wire::kNoVote);
    node.hear(kTwo, {PeerState::kFollowing, 3, 0, 1, 1});
    node.hear(kThree, {PeerState::kLeading, 3, 0, 1, 1});
    CHECK(node.election.winner() == kThree);
}

TEST_CASE("votes are told again, often enough for a healed network to be noticed", "[zab][election]") {
    TestElection node;
    node.begin(Zxid{});
    std::vector<std::int64_t> told;
    for (int n = 0; n < 200; ++n) {
        node.wait(Millis(10));
        if (node.received()) told.push_back((node.now - Instant(Millis(1000))).count());
    }
    CHECK(told == std::vector<std::int64_t>{200, 600, 1000, 1400, 1800});
}

TEST_CASE("a failed candidate lets an equal history go first, and stands if there is none", "[zab][election]") {
    const auto [zxid, first_vote, winner] = GENERATE(table<std::int64_t, std::int64_t, std::int64_t>({
        {0x100000005, 2, 2},
        {0x100000004, wire::kNoVote, 1},
    }));
    TestElection node;
    node.election.begin(node.now, {.zxid = Zxid::of(1, 5), .priority = 9, .yields_for = Millis(700)}, node.out);
    CHECK(node.received()->notification.leader == wire::kNoVote);
    CHECK(node.received()->notification.zabd->priority == 0);
    node.looking(kTwo, 2, zxid);
    CHECK(node.election.notification().leader == first_vote);
    node.wait(Millis(700));
    CHECK(node.election.notification().leader == winner);
}

TEST_CASE("a voter with a better vote joins a winner that cannot establish its epoch", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 6));
    const auto hear_both = [&] {
        for (const auto& [from, state] : {std::pair(kThree, PeerState::kLeading), {kTwo, PeerState::kFollowing}})
            node.hear(from, {.state = state,
                             .leader = 3,
                             .zxid = 0x100000005,
                             .round = 1,
                             .epoch = 0,
                             .zabd = wire::NotificationExtension{}});
    };
    hear_both();
    CHECK_FALSE(node.election.winner());
    node.wait(Millis(1100));
    hear_both();
    CHECK(node.election.winner() == kThree);

    node.begin(Zxid::of(1, 6));  // following it has failed
    node.wait(Millis(1100));
    hear_both();
    CHECK_FALSE(node.election.winner());
}

TEST_CASE("empty voters found no ensemble once any server has told of data", "[zab][election]") {
    const auto [from, told] = GENERATE(table<ServerId, Notification>({
        {kThree, data_notice()},
        {kThree, {PeerState::kFollowing, 9, 0x100000005, 1, 1}},  // of a leader that we do not list
        {kFour, {PeerState::kLeading, 4, 0x100000005, 1, 1}},
    }));
    const bool tells = GENERATE(false, true);
    TestElection node;
    node.begin(std::nullopt);
    if (tells) node.hear(from, told);
    node.wait(2 * Bootstrap::kAbsence);
    node.looking(kTwo, 2, -1);
    if (!tells || from != kThree) node.looking(kThree, 3, -1);
    node.wait(Millis(200));
    CHECK(node.election.forms_new() == !tells);
    CHECK(node.election.why_no_leader(node.now).contains("there are data at " + server_name(from)) == tells);
}

}  // namespace
}  // namespace zabd::zab
