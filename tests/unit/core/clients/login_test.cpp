#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"

using namespace std::chrono_literals;
using namespace zabd;
using namespace zabd::core;
using namespace zabd::core::test;

TEST_CASE("an address that guesses the super user's password waits for the rest of the minute", "[core][login]") {
    auto options = default_options();
    options.authentication.super_digest = "super:0bX78nEegDzJM3ju0iLBEJdWzjg=";
    options.authentication.failed_logins_max = 2;
    Server server(options);
    const auto answered = [&](std::string_view address, std::string_view credentials) {
        Server::Session session{};
        session.connection = server.open(address);
        server.send_connect(session.connection, {});
        REQUIRE(server.connect_reply(session.connection));
        server.ask(session, -4, wire::OpCode::kAuth, wire::AuthRequest{0, "digest", credentials});
        return server.pending(session) == 1;
    };
    CHECK(answered("10.0.0.1", "super:one"));
    CHECK(answered("10.0.0.1", "super:pw"));
    CHECK(answered("10.0.0.1", "super:two"));
    server.advance(59s);
    CHECK_FALSE(answered("10.0.0.1", "super:pw"));
    CHECK(answered("10.0.0.1", "bob:pw"));
    CHECK(answered("10.0.0.2", "super:pw"));
    server.advance(1s);
    CHECK(answered("10.0.0.1", "super:pw"));
}

TEST_CASE("after a renewal of the key, former passwords hold only for a while", "[core][login]") {
    Server server;
    const auto former = server.connect(40'000);
    const auto before = server.core().inspect().status();
    server.step(RotateKey{{1, 2, 3}});
    CHECK(server.core().inspect().status().zxid_applied > before.zxid_applied);
    CHECK(server.core().inspect().status().nodes == before.nodes);
    server.advance(5s);
    REQUIRE(server.closed(former));
    auto renewed = server.reattach(former);
    CHECK(renewed.id == former.id);
    CHECK(renewed.password != former.password);
    while (!server.core().inspect().why_cannot_rotate_key().empty()) {
        server.advance(1s);
        server.ask(renewed, wire::kXidPing, wire::OpCode::kPing);
    }
    CHECK(server.reattach(former).id == SessionId::kNone);
    CHECK(server.reattach(renewed).id == former.id);
}
