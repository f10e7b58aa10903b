#include "zab/leader/early_learners.hpp"

#include "tests/catch.hpp"

namespace zabd::zab {
namespace {

TEST_CASE("an early learner waits with one packet, and not for ever", "[zab][leader]") {
    constexpr LinkId kOld{1}, kTalkative{2}, kPatient{3};
    EarlyLearners early(Millis(100));
    std::vector<Output> out;
    early.add(Instant{}, {.link = kOld});
    for (const auto link : {kTalkative, kPatient}) early.add(Instant(Millis(50)), {.link = link});
    for (const auto link : {kTalkative, kPatient, kTalkative}) early.on(Packet{link, {}}, out);
    early.tick(Instant(Millis(101)), out);
    REQUIRE(out.size() == 2);
    CHECK(std::get<CloseLink>(out[0]).link == kTalkative);
    CHECK(std::get<CloseLink>(out[1]).link == kOld);
    CHECK(early.take().at(kPatient).first_packet.has_value());
    CHECK(early.size() == 0);
}

}  // namespace
}  // namespace zabd::zab
