#include "core/ensemble/election_messages.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/member_parts.hpp"
#include "wire/election_packets.hpp"
#include "wire/member_report.hpp"

namespace zabd::core::test {

TEST_CASE("each election frame has a report, and a report alone waits for an idle link", "[core][election_messages]") {
    MemberParts parts(options_of_three_voters());
    ElectionMessages messages(parts.core);
    messages.send(zab::SendNotification{{ServerId{2}}, {}}, parts.out);
    messages.send(zab::SendReport{ServerId{3}}, parts.out);
    REQUIRE(parts.out.items.size() == 2);
    for (const auto& item : parts.out.items) {
        const auto& sent = std::get<SendElection>(item);
        auto frame = std::string_view(parts.out.bytes).substr(sent.begin, sent.size);
        CHECK(wire::cut_report(frame));
        CHECK(sent.if_idle == (sent.to == ServerId{3}));
        CHECK(frame == (sent.if_idle ? "" : wire::encoded_notification({})));
    }
}

TEST_CASE("a frame of another server than the dialled one only ends the link", "[core][election_messages]") {
    MemberParts parts(options_of_three_voters());
    const wire::MemberReport report{.sender = {.ensemble = 7, .epoch = 3}, .ids = {{ServerId{3}, ServerId{1}}}};
    ElectionMessages(parts.core).on({.from = ServerId{2}, .payload = wire::report_trailer(report)}, parts.out);
    REQUIRE(parts.out.items.size() == 1);
    CHECK(std::get<WrongPeer>(parts.out.items[0]).dialled == ServerId{2});
    CHECK(parts.core.zab().peer_reports().report_for(ServerId{2}).receiver.epoch == 0);
}

}  // namespace zabd::core::test
