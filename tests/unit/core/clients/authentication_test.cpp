#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"

namespace zabd::core::test {

TEST_CASE("a request waits for the SASL login before it, and is answered unless a failure ends the connection",
          "[core][auth]") {
    using enum SaslTokenChecked::Login;
    const auto login = GENERATE(kDone, kFailed);
    auto options = default_options();
    options.authentication.sasl = true;
    options.authentication.sasl_may_fail = GENERATE(false, true);
    Server server(options, {Instant(Millis(1000)), WallTime{1}}, {[](Output&, const std::string&) {}, {}});
    const auto session = server.connect();
    server.ask(session, 1, wire::OpCode::kSasl, wire::SaslToken{"token"});
    server.ask(session, 2, wire::OpCode::kExists, wire::ReadRequest{"/", false});
    CHECK(server.pending(session) == 0);

    server.step(SaslTokenChecked{session.connection, login, {}, "ann"});
    const bool stays = login == kDone || options.authentication.sasl_may_fail;
    CHECK(server.next(session).header.error == (stays ? wire::ErrorCode::kOk : wire::ErrorCode::kAuthFailed));
    CHECK(server.closed(session) == !stays);
    CHECK(server.pending(session) == (stays ? 1U : 0U));
    if (stays)
        CHECK(server.core().inspect().image_of(session.connection)->identities.size() == (login == kDone ? 2U : 1U));
}

}  // namespace zabd::core::test
