// Credentials at members that lag, restart or take a session over.
#include "tests/unit/core/credentials/records.hpp"
#include "tests/unit/core/ensemble.hpp"

namespace zabd::core::test::tenants {
namespace {

struct Members {
    Members() {
        REQUIRE(ensemble.elect());
        leader = ensemble.leader();
        follower = ensemble.follower();
        super = ensemble[leader].connect(40'000);
        must(leader, super, token_login("super:secret", "digest"));
        must(leader, super, creating_credentials());
    }

    void send(Ensemble::Number n, const Server::Session& session, const Asked& request) {
        ensemble[n].send(session.connection, wire::encoded(wire::RequestHeader{1, request.op}) + request.body);
    }
    ErrorCode error(Ensemble::Number n, const Server::Session& session, const Asked& request) {
        send(n, session, request);
        return ensemble[n].next_reply(session).header.error;
    }
    void must(Ensemble::Number n, const Server::Session& session, const Asked& request) {
        REQUIRE(error(n, session, request) == ErrorCode::kOk);
    }

    Ensemble ensemble{3, with_super_user()};
    Ensemble::Number leader = 0;
    Ensemble::Number follower = 0;
    Server::Session super;
};

TEST_CASE("K-04: a member that lags accepts a new token, and holds later requests until then", "[core][credentials]") {
    Members test;
    auto& member = test.ensemble[test.follower];
    const auto holder = member.connect(), guesser = member.connect();
    test.ensemble.delay(test.leader, test.follower, true);
    test.must(test.leader, test.super, storing(issued('1', "app")));
    test.must(test.leader, test.super, creation("/own", "", {}, {{wire::kRead, {"token", "app"}}}));
    test.send(test.follower, holder, token_login(token_of('1')));
    test.send(test.follower, holder, reading("/own"));
    test.send(test.follower, guesser, token_login(token_of('2')));
    CHECK(member.pending(holder) == 0);
    test.ensemble.delay(test.leader, test.follower, false);
    CHECK(member.next(holder).header.error == ErrorCode::kOk);
    CHECK(member.next(holder).header.error == ErrorCode::kOk);
    CHECK(member.next(guesser).header.error == ErrorCode::kAuthFailed);
    CHECK(test.ensemble.same_state());
}

TEST_CASE("a member that loses its leader during the check does not call the token wrong", "[core][credentials]") {
    Members test;
    auto& member = test.ensemble[test.follower];
    const auto holder = member.connect();
    test.ensemble.delay(test.leader, test.follower, true);
    test.send(test.follower, holder, token_login(token_of('1')));
    test.ensemble.isolate(test.follower);
    REQUIRE(test.ensemble.await([&] { return member.closed(holder); }));
    CHECK(member.pending(holder) == 0);
}

TEST_CASE("K-01: no member takes back the session of a revoked token", "[core][credentials]") {
    Members test;
    test.must(test.leader, test.super, storing(issued('1', "app")));
    const auto holder = test.ensemble[test.follower].connect();
    test.must(test.follower, holder, token_login(token_of('1')));
    test.must(test.follower, holder, creation("/lock", "", CreateMode::kEphemeral));
    test.must(test.leader, test.super, changing(revoked(issued('1', "app"))));
    CHECK(test.ensemble[test.follower].closed(holder));
    for (const auto n : {1, 2, 3}) CHECK(test.ensemble[n].reattach(holder).id == SessionId::kNone);
    test.must(test.leader, test.super, reading("/lock"));
    test.ensemble.pass(Millis(14'000));
    CHECK(test.error(test.leader, test.super, reading("/lock")) == ErrorCode::kNoNode);
    CHECK(test.ensemble.same_state());
}

TEST_CASE("K-05: a member that was down knows that it may have missed a revocation", "[core][credentials]") {
    Members test;
    test.must(test.leader, test.super, storing(issued('1', "app")));
    test.ensemble.isolate(test.follower);
    test.must(test.leader, test.super, changing(revoked(issued('1', "app"))));
    test.ensemble.restart(test.follower);
    const auto known = [&] { return test.ensemble[test.follower].core().inspect().credentials(); };
    REQUIRE(test.ensemble.await([&] { return known() && known()->are_current; }));
    CHECK(known()->table.find(issued('1', "app").fingerprint)->revoked);
    CHECK(test.error(test.follower, test.ensemble[test.follower].connect(), token_login(token_of('1'))) ==
          ErrorCode::kAuthFailed);
}

}  // namespace
}  // namespace zabd::core::test::tenants
