#include "core/ensemble/forwarding.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/member_parts.hpp"
#include "wire/czxid_conditions.hpp"
#include "wire/requests.hpp"

namespace zabd::core::test {

TEST_CASE("a forwarded write is in flight until it is applied or refused", "[core][forwarding]") {
    MemberParts parts;
    Forwarding forwarding(parts.core, parts.clients, parts.role, parts.peers, parts.revalidations, parts.syncs);
    parts.serve_as(zab::Role::kFollowing);
    const auto header = [](std::int64_t session, Xid xid) {
        return wire::TxnHeader{.session = SessionId{session}, .xid = xid, .zxid{}, .type = wire::OpCode::kDelete};
    };
    for (const Xid xid : {1, 2, 3})
        forwarding.forward({.session = SessionId{7}, .xid = xid}, wire::OpCode::kDelete, "", parts.out);
    CHECK(parts.sent().size() == 3);

    const auto refusal = wire::encoded(header(7, 2)) + wire::encoded(wire::ErrorTxn{wire::ErrorCode::kSessionMoved});
    forwarding.handle_answer({wire::PacketType::kProposal, Zxid{}, Bytes::copy_of(std::string_view(refusal))},
                             parts.out);
    CHECK(parts.refused == std::vector<Xid>{2});
    forwarding.applied(header(8, 1));  // of another server's client
    CHECK(forwarding.window().writes() == 3);
    forwarding.applied(header(7, 1));
    CHECK(forwarding.window().writes() == 1);
    forwarding.stop_serving();
    CHECK(forwarding.window().writes() == 0);
}

TEST_CASE("czxid conditions are forwarded only once every voter has shown that it is zabd", "[core][forwarding]") {
    MemberParts parts(options_of_three_voters());
    Forwarding forwarding(parts.core, parts.clients, parts.role, parts.peers, parts.revalidations, parts.syncs);
    parts.serve_as(zab::Role::kFollowing);
    const auto plain = wire::encoded(wire::SetDataRequest{"/", "new", 0});
    const auto conditional =
        plain + wire::encoded(std::vector{wire::CzxidCondition{0, Zxid{}}}) + std::string(wire::kCzxidMark);
    const auto forwarded_after = [&](ServerId from, const wire::MemberReport& report) {
        const auto trailer = wire::report_trailer(report);
        std::string_view frame = trailer;
        parts.pipeline.step_zab(zab::ReportReceived{from, wire::cut_report(frame).value()}, parts.out);
        forwarding.forward({.session = SessionId{7}}, wire::OpCode::kSetData, conditional, parts.out);
        return std::string(wire::decode_request(parts.sent().at(0).data.view()).value().body);
    };
    CHECK(forwarded_after(ServerId{2}, {}) == plain);
    CHECK(forwarded_after(ServerId{3}, {}) == conditional);
}

TEST_CASE("confirmations of syncs overlap, and an answer confirms only the oldest", "[core][forwarding]") {
    MemberParts parts;
    Forwarding forwarding(parts.core, parts.clients, parts.role, parts.peers, parts.revalidations, parts.syncs);
    parts.serve_as(zab::Role::kFollowing);
    for (const auto connection : {ConnectionId{1}, ConnectionId{2}, ConnectionId{3}}) {
        parts.syncs.join(connection);
        forwarding.confirm_syncs(parts.out);
    }
    CHECK(parts.sent().size() == 3);
    forwarding.handle_answer({wire::PacketType::kSync}, parts.out);
    CHECK(parts.syncs.next_passed(Zxid{}) == std::vector{ConnectionId{1}});
    CHECK_FALSE(parts.syncs.one_passes(Zxid{}));
}

}  // namespace zabd::core::test
