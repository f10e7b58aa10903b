#include "zab/election/attendance.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/booth.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("a voter is excused until it is heard again", "[zab][election]") {
    const Membership membership({kOne, kTwo, kThree});
    NewEnsemble heard(kOne, membership);
    heard.begin(Instant{});
    Attendance attendance(kOne, membership, heard);
    attendance.link_down(kTwo);
    attendance.note_abstains(kThree);
    CHECK(attendance.excused(kTwo));
    CHECK(attendance.excused(kThree));
    CHECK(attendance.why_no_leader(Instant(NewEnsemble::kAbsence), "") ==
          "no leader yet: not heard: server=2 server=3. kept from voting by their disks: server=3.");

    attendance.hear(kThree);
    CHECK_FALSE(attendance.excused(kThree));
    CHECK(attendance.link_up(kTwo));
    CHECK_FALSE(attendance.link_up(kTwo));
}

TEST_CASE("a voter that was never heard is said to be unheard, also early in the first round", "[zab][election]") {
    Booth booth;
    booth.begin(Zxid::of(1, 5));
    booth.wait(Millis(1000));
    booth.looking(kTwo, 2, -1);
    CHECK(booth.election.why_no_leader(booth.now) ==
          "no leader yet: not heard: server=3. without a history: server=2.");
}

}  // namespace
}  // namespace zabd::zab
