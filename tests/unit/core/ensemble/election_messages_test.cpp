#include "core/ensemble/election_messages.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/member_parts.hpp"
#include "wire/election_packets.hpp"
#include "wire/jute.hpp"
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
    const wire::MemberReport report{.sender = {.ensemble = 7, .epoch = 3}, .from = ServerId{3}, .to = ServerId{1}};
    ElectionMessages(parts.core).on({.from = ServerId{2}, .payload = wire::report_trailer(report)}, parts.out);
    REQUIRE(parts.out.items.size() == 1);
    CHECK(std::get<WrongPeer>(parts.out.items[0]).dialled == ServerId{2});
    CHECK(parts.core.zab().peer_reports().report_for(ServerId{2}).receiver.epoch == 0);
}

TEST_CASE("a zabd before 0.6.0 is not heard, and gets no vote until it is upgraded", "[core][election_messages]") {
    MemberParts parts(options_of_three_voters());
    ElectionMessages messages(parts.core);
    const wire::MemberReport report{.sender = {.ensemble = 7, .epoch = 3}, .from = ServerId{2}, .to = ServerId{1}};
    auto shorter = wire::encoded(report);
    shorter.resize(shorter.size() - wire::encoded(report.timing).size());
    shorter += wire::encoded(static_cast<std::int32_t>(shorter.size())) + "zabd-rep";
    const auto gets_vote = [&] {
        parts.out.items.clear();
        messages.send(zab::SendNotification{{ServerId{2}}, {}}, parts.out);
        return !std::get<SendElection>(parts.out.items.at(0)).if_idle;
    };

    messages.on({.from = ServerId{2}, .payload = shorter}, parts.out);
    REQUIRE(parts.out.items.size() == 1);
    CHECK(std::get<Event>(parts.out.items[0]).detail.starts_with("server=2 runs a zabd before 0.6.0"));
    CHECK(parts.core.zab().peer_reports().report_for(ServerId{2}).receiver.epoch == 0);
    CHECK_FALSE(gets_vote());
    messages.on({.from = ServerId{2}, .payload = wire::report_trailer(report)}, parts.out);
    CHECK(gets_vote());
}

}  // namespace zabd::core::test
