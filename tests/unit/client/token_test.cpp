// A token on its way to the server, and the server's reasons for refusing a credential.
#include "client/token_source.hpp"
#include "tests/catch.hpp"
#include "tests/unit/client/dialogue.hpp"
#include "wire/auth_refusals.hpp"
#include "wire/jute.hpp"
#include "wire/requests.hpp"

#include <string>
#include <utility>

namespace zabd::client::tests {
namespace {

std::string reason_body(std::string_view reason) {
    std::string body;
    wire::Encoder(body).put_counted(reason);
    return body;
}

/// Returns what the client sends once it has a session.
std::vector<Asked> connect_with_token(Dialogue& talk) {
    talk.protocol.connected(talk.now, {}, "secret");
    talk.protocol.sent(talk.protocol.to_send().size(), talk.now);
    talk.greet(granted());
    return talk.hear();
}

}  // namespace

TEST_CASE("no request is sent before a server has accepted the token", "[client]") {
    Dialogue talk;
    const auto write = talk.ask(talk.make.remove("/a", {}));
    const auto asked = connect_with_token(talk);
    REQUIRE(ops_of(asked) == std::vector{wire::OpCode::kAuth});
    CHECK(asked[0].body == wire::encoded(wire::AuthRequest{0, "token", "secret"}));

    talk.disconnect();  // this member cannot know yet
    CHECK(write->waits());
    CHECK(talk.protocol.state() == State::kConnecting);

    connect_with_token(talk);
    talk.answer(-4);
    CHECK(talk.protocol.state() == State::kConnected);
    CHECK(ops_of(talk.hear()) == std::vector{wire::OpCode::kDelete});
}

TEST_CASE("a server that refuses a token without a reason knows no tokens", "[client]") {
    Dialogue talk;
    connect_with_token(talk);
    talk.answer(-4, wire::ErrorCode::kAuthFailed);
    CHECK(talk.protocol.fault() != nullptr);
    CHECK(talk.protocol.credential_error() == Errc::kUnimplemented);
    CHECK(!talk.protocol.terminated());
}

TEST_CASE("the reason for a refusal ends all calls, also if it comes unasked", "[client]") {
    const auto [reason, error] = GENERATE(values<std::pair<std::string_view, Errc>>({
        {wire::kTokenUnknown, Errc::kTokenUnknown},
        {wire::kTokenExpired, Errc::kTokenExpired},
        {wire::kTokenRevoked, Errc::kTokenRevoked},
        {wire::kCertificateRevoked, Errc::kCertificateRevoked},
        {"a reason of a later release", Errc::kAuthFailed},
    }));
    Dialogue talk;
    talk.connect();
    const auto waiting = talk.ask(talk.make.remove("/a", {}));
    talk.hear();
    talk.answer(-4, wire::ErrorCode::kAuthFailed, reason_body(reason));
    REQUIRE(talk.protocol.fault() == reason);

    talk.protocol.shut_out(talk.protocol.credential_error());
    CHECK(*waiting == error);
    CHECK(talk.protocol.state() == State::kAuthFailed);
    CHECK(talk.protocol.refusal(talk.make.get("/a", {})) == error);
    CHECK(is_auth_failure(error));
    CHECK(!is_retryable(error));
    CHECK(may_have_been_applied(error) == (error != Errc::kAuthFailed));
}

TEST_CASE("a token that is not required goes only where it is safe and known", "[client]") {
    using enum TokenSource::Link;
    const bool required = GENERATE(false, true);
    const Options options{.token = " secret\r\n", .token_required = required};
    TokenSource source(options);
    REQUIRE(source.load());
    source.note_unsupported("old:2181");
    CHECK(source.token_for("new:2181", kPrivate) == "secret");
    CHECK(source.token_for("new:2181", kExposed) == (required ? "secret" : ""));
    CHECK(source.token_for("old:2181", kPrivate) == (required ? "secret" : ""));
}

TEST_CASE("an empty or malformed token is an error, and no way to do without one", "[client]") {
    for (const Options& options : {Options{.token = ""}, Options{.token = "Bearer secret"}, Options{.token_file = ""},
                                   Options{.token = "secret", .token_file = "secret"}}) {
        const auto loaded = TokenSource(options).load();
        REQUIRE(!loaded);
        CHECK(!loaded.error().where.contains("secret"));
    }
}

}  // namespace zabd::client::tests
