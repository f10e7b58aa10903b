#include "core/ensemble/leader_requests.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/member_parts.hpp"

namespace zabd::core::test {
namespace {

/// With the learners 2 and 3, on the links of the same numbers.
struct LeaderWithLearners : MemberParts {
    static constexpr SessionId kSession{7};

    LeaderWithLearners() {
        serve_as(zab::Role::kLeading);
        core.sessions.begin_serving({.leads = true});
        for (const auto link : {kLink, kOtherLink})
            requests.on(zab::LearnerChanged{.link = link, .up_to_date = true, .zabd = true});
    }
    void receive(LinkId link, wire::PacketType type, Bytes data) {
        requests.on(zab::PacketForCore{link, static_cast<ServerId>(link), {type, Zxid{}, std::move(data)}}, out);
    }
    void receive_request(LinkId link, wire::OpCode op, std::string_view body = "") {
        receive(link, wire::PacketType::kRequest, wire::encoded_request({kSession, 1, op, body}));
    }
    void receive_create_session(LinkId link) {
        receive_request(link, wire::OpCode::kCreateSession, wire::encoded(std::int32_t{4000}));
    }

    LeaderRequests requests{core, clients, role, peers, revalidations, syncs};
};

}  // namespace

TEST_CASE("only the member where a session has last reconnected may write for it", "[core][leader_requests]") {
    LeaderWithLearners leader;
    leader.receive_create_session(MemberParts::kLink);
    leader.commit();
    leader.receive(MemberParts::kOtherLink, wire::PacketType::kRevalidate,
                   wire::encoded_revalidation({{LeaderWithLearners::kSession, 4000}}));
    CHECK(leader.moved == std::vector{LeaderWithLearners::kSession});
    leader.receive_request(MemberParts::kLink, wire::OpCode::kCloseSession);
    leader.commit();
    CHECK(leader.last_result() == wire::ErrorCode::kSessionMoved);

    leader.requests.answer_learners(leader.out);
    CHECK(leader.sent().empty());  // the learner knows of no commit yet
    leader.requests.note_sent(
        {MemberParts::kOtherLink, {wire::PacketType::kCommit, leader.pipeline.machine().zxid_applied()}}, leader.out);
    leader.requests.answer_learners(leader.out);
    CHECK(wire::decoded<wire::SessionValidity>(leader.sent().at(0).data.view()).value().valid);
}

TEST_CASE("a forwarded request waits for allocated log space", "[core][leader_requests]") {
    LeaderWithLearners leader;
    leader.pipeline.on(LogSpaceLeft{.allocated_bytes = 0}, leader.out);
    leader.receive_create_session(MemberParts::kLink);
    leader.requests.handle_deferred(leader.out);
    CHECK_FALSE(leader.sessions.knows(LeaderWithLearners::kSession));
    leader.pipeline.on(LogSpaceLeft{.allocated_bytes = 16 << 20}, leader.out);
    leader.requests.handle_deferred(leader.out);
    CHECK(leader.sessions.knows(LeaderWithLearners::kSession));
}

TEST_CASE("a request waits while the step has no work left, and goes with its learner", "[core][leader_requests]") {
    LeaderWithLearners leader;
    leader.work.grant(0);
    leader.receive_create_session(MemberParts::kLink);
    CHECK(leader.requests.has_deferred());
    CHECK_FALSE(leader.sessions.knows(LeaderWithLearners::kSession));

    const bool gone = GENERATE(false, true);
    if (gone) leader.requests.on(zab::LearnerChanged{.link = MemberParts::kLink});
    leader.work.grant(1000);
    leader.requests.handle_deferred(leader.out);
    CHECK_FALSE(leader.requests.has_deferred());
    CHECK(leader.sessions.knows(LeaderWithLearners::kSession) == !gone);
}

}  // namespace zabd::core::test
