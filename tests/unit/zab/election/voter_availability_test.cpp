#include "zab/election/voter_availability.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/test_election.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a voter is excused until it is heard again", "[zab][election]") {
    const Membership membership({kOne, kTwo, kThree});
    Bootstrap heard(kOne, membership);
    heard.begin(Instant{});
    VoterAvailability availability(kOne, membership, heard);
    availability.link_down(kTwo);
    availability.note_abstains(kThree);
    CHECK(availability.unavailable(kTwo));
    CHECK(availability.unavailable(kThree));
    CHECK(availability.why_no_leader(Instant(Bootstrap::kAbsence), "") ==
          "no leader yet: not heard: server=2 server=3. kept from voting by their disks: server=3. "
          "Start the voters that are not heard, or open their election ports.");

    availability.note_activity(kThree);
    CHECK_FALSE(availability.unavailable(kThree));
    CHECK(availability.link_up(kTwo));
    CHECK_FALSE(availability.link_up(kTwo));
}

TEST_CASE("a data notice is not taken for other server lines", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5));
    std::vector<Output> out;
    node.election.on(node.now, ElectionMessage{kTwo, data_notice()}, out);
    const auto why = node.election.why_no_leader(node.now);
    CHECK(why.contains("not heard: server=3. with data, but not voting with us: server=2."));
    CHECK_FALSE(why.contains("other server lines"));
}

TEST_CASE("a voter that was never heard is said to be unheard, also early in the first round", "[zab][election]") {
    TestElection node;
    node.begin(Zxid::of(1, 5));
    node.wait(Millis(1000));
    node.looking(kTwo, 2, -1);
    CHECK(node.election.why_no_leader(node.now) ==
          "no leader yet: not heard: server=3. without a history: server=2. "
          "Start the voters that are not heard, or open their election ports.");
}

}  // namespace
}  // namespace zabd::zab
