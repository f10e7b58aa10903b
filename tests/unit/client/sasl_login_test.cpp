#include "client/sasl_login.hpp"

#include "net/sasl/exchange.hpp"
#include "tests/catch.hpp"
#include "wire/requests.hpp"

namespace zabd::client::tests {
namespace {

/// Is done after one step, whose token is the server's.
struct EchoExchange final : sasl::Exchange {
    Result<sasl::Step> step(std::string_view token) override { return sasl::Step{std::string(token), true}; }
};

std::string login_reply(std::optional<std::string_view> token, wire::ErrorCode error = wire::ErrorCode::kOk) {
    return wire::encoded(wire::ReplyHeader{0, Zxid(), error}) + wire::encoded(wire::SaslToken{token});
}

}  // namespace

TEST_CASE("a login succeeds only when the server has accepted our last token", "[client][login]") {
    SaslLogin login({std::make_shared<EchoExchange>(), "first"});
    CHECK(login.first_frame().ends_with("first"));
    SECTION("no last token") { CHECK_FALSE(login.handle_reply(login_reply("")).value().has_value()); }
    SECTION("accepted") {
        CHECK(login.handle_reply(login_reply("last")).value().value().ends_with("last"));
        CHECK_FALSE(login.handle_reply(login_reply(std::nullopt)).value().has_value());
    }
    SECTION("refused") {
        CHECK(login.handle_reply(login_reply("last")).has_value());
        CHECK_FALSE(login.handle_reply(login_reply("", wire::ErrorCode::kAuthFailed)).has_value());
    }
    SECTION("a server without SASL") { CHECK_FALSE(login.handle_reply(login_reply(std::nullopt)).has_value()); }
}

}  // namespace zabd::client::tests
