#include "core/ensemble/reconfig.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/ensemble.hpp"
#include "tests/unit/core/member_parts.hpp"
#include "wire/requests.hpp"

namespace zabd::core::test {

TEST_CASE("a reconfig that is refused becomes a transaction with the first error", "[core][reconfig]") {
    MemberParts parts;
    Reconfigs reconfigs(parts.core, parts.peers);
    const auto result = [&](std::string_view body) {
        reconfigs.propose(LinkId::kNone, {.session = SessionId{7}}, body, parts.out);
        parts.commit();
        return parts.last_result();
    };
    const auto request = wire::encoded(wire::ReconfigRequest{});
    CHECK(result("cut") == wire::ErrorCode::kMarshallingError);
    CHECK(result(request) == wire::ErrorCode::kReconfigDisabled);
    parts.options.zab.reconfig_enabled = true;
    CHECK(result(request) == wire::ErrorCode::kUnimplemented);
    CHECK(parts.pipeline.machine().zxid_applied().counter() == 3);
}

namespace {

/// Three members, and a request that gives one of them another client port.
struct MovingMember {
    explicit MovingMember(bool permitted = true)
        : ensemble(3, default_options(), [permitted](Options& options) {
              options.zab.reconfig_enabled = true;
              options.prepare.check_acls = !permitted;
              options.zab.config_text =
                  zab::Configuration::parse("server.1=h1:1:2;3\nserver.2=h2:1:2;3\nserver.3=h3:1:2;3").value().text;
          }) {
        REQUIRE(ensemble.elect());
    }
    void ask(Ensemble::Number at, const Server::Session& session, Ensemble::Number moves) {
        const auto line = "server." + std::to_string(moves) + "=h" + std::to_string(moves) + ":1:2;4";
        ensemble[at].ask(session, ++xid, wire::OpCode::kReconfig, wire::ReconfigRequest{line, {}, {}});
    }
    void answer(Ensemble::Number at, std::size_t index, std::string_view objection = {}) {
        const auto check = ensemble.line_checks(at).at(index);
        ensemble[at].step(LineChecked{check.link, check.number, objection});
    }
    bool has_moved() { return ensemble[ensemble.leader()].core().inspect().members().latest().text.contains(":4"); }

    Ensemble ensemble;
    Xid xid = 0;
};

}  // namespace

TEST_CASE("a reconfig waits for the server whose line changes", "[core][reconfig]") {
    using enum wire::ErrorCode;
    MovingMember test;
    auto& ensemble = test.ensemble;
    const auto at = GENERATE(true, false) ? ensemble.leader() : ensemble.follower();
    const auto moves = GENERATE(true, false) ? ensemble.leader() : ensemble.follower();
    auto& server = ensemble[at];
    const auto session = server.connect();

    test.ask(at, session, moves);
    server.ask(session, ++test.xid, wire::OpCode::kCreate, Server::create_request("/next"));
    CHECK(server.pending(session) == 0);
    ensemble.pass(Reconfigs::kCheckTimeout);
    CHECK(server.next_reply(session).header.error == kBadArguments);
    CHECK(server.next_reply(session).header.error == kOk);

    test.ask(at, session, moves);
    test.answer(moves, 0);  // too late
    CHECK(server.pending(session) == 0);
    test.answer(moves, 1, "the port is in use");
    CHECK(server.next_reply(session).header.error == kBadArguments);
    CHECK_FALSE(test.has_moved());

    test.ask(at, session, moves);
    test.answer(moves, 2);
    CHECK(server.next_reply(session).header.error == kOk);
    CHECK(test.has_moved());
    CHECK(ensemble.line_checks(ensemble.follower(moves)).empty());
}

TEST_CASE("a waiting reconfig is lost with the learner that forwarded it", "[core][reconfig]") {
    MovingMember test;
    auto& ensemble = test.ensemble;
    const auto leader = ensemble.leader(), follower = ensemble.follower();
    test.ask(follower, ensemble[follower].connect(), leader);
    ensemble.isolate(follower);
    CHECK(ensemble[leader].create(ensemble[leader].connect(), "/next") == wire::ErrorCode::kOk);
    test.answer(leader, 0);
    CHECK_FALSE(test.has_moved());
}

TEST_CASE("no line is checked for a client without permission", "[core][reconfig]") {
    MovingMember test(false);
    const auto session = test.ensemble[1].connect();
    test.ask(1, session, 2);
    CHECK(test.ensemble[1].next_reply(session).header.error == wire::ErrorCode::kNoAuth);
    CHECK(test.ensemble.line_checks(2).empty());
}

}  // namespace zabd::core::test
