#include "client/known_session.hpp"

#include "tests/catch.hpp"
#include "tests/unit/client/dialogue.hpp"

namespace zabd::client::tests {

TEST_CASE("a session is resumed unless a read-only server has made it or it has expired", "[client][session]") {
    KnownSession session({});
    const auto resumed = [&] { return wire::decode_connect_request(session.connect_request({}))->session; };
    session.granted(granted(SessionId{1}, true), State::kConnecting);
    CHECK(resumed() == SessionId::kNone);
    session.granted(granted(SessionId{2}), State::kSuspended);
    session.granted(granted(SessionId{2}, true), State::kSuspended);
    CHECK(resumed() == SessionId{2});

    session.saw(Zxid(7));
    session.saw(Zxid(5));
    session.expired();
    CHECK(resumed() == SessionId::kNone);
    CHECK(session.last_zxid() == Zxid(7));
}

TEST_CASE("a reconnect asks for at least the timeout that was granted", "[client][session]") {
    KnownSession session({});
    const Options options{.session_timeout = Millis(1000)};
    const auto asked = [&] { return wire::decode_connect_request(session.connect_request(options))->timeout_ms; };
    auto reply = granted(SessionId{1});
    reply.timeout_ms = 12'000;
    session.granted(reply, State::kConnecting);
    CHECK(asked() == 12'000);
    session.expired();
    CHECK(asked() == 1000);
}

}  // namespace zabd::client::tests
