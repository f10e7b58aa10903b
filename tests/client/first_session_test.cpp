// Options::wait_for_session: a program that starts while its servers are down.
#include "client/blocking.hpp"
#include "client/testing/server.hpp"
#include "tests/client/support.hpp"

#include <future>
#include <string>
#include <vector>

using namespace zabd::client;
using namespace zabd::client::tests;

TEST_CASE("a client starts without a server, says so once, and connects later", "[first_session]") {
    zabd::testing::Server server;
    server.stop();
    std::promise<std::string> reported;  // a second report would throw
    bool threw = false;
    const Options options{.operation_timeout = 20ms,
                          .on_callback_error = [&](const auto&) { threw = true; },
                          .on_background_error = [&](const Failure& failure) { reported.set_value(failure.what()); },
                          .wait_for_session = false};
    BlockingClient client(server.address(), options);
    CHECK(client.async().state() == State::kConnecting);
    auto report = reported.get_future();
    REQUIRE(report.wait_for(kTimeMax) == std::future_status::ready);
    const auto text = report.get();
    CHECK(text.starts_with("no session with " + server.address() + " in 20 ms: "));
    CHECK(text.ends_with("; the client keeps trying"));
    CHECK_THROWS_WITH(client.get("/"), Catch::Matchers::StartsWith("get /: the request was not sent"));

    server.start();
    CHECK(client.create("/late", "", {.timeout = kTimeMax}).path == "/late");
    CHECK_FALSE(threw);
}

TEST_CASE("a client that does not wait throws for a bad setting, and reports a refusal", "[first_session]") {
    run([]() -> asio::awaitable<void> {
        std::vector<boost::system::error_code> reported;
        Options options{.operation_timeout = kOutOfReach,
                        .renew_session = false,
                        .on_background_error = [&](const Failure& failure) { reported.push_back(failure.code()); },
                        .wait_for_session = false};
        auto mistyped = Client::connect("db1:99999", options);
        co_await expect(Errc::kBadArguments, std::move(mistyped));
        auto early = co_await Client::connect(closed_address(), options);
        co_await early.close();

        options.session = Session{.id = zabd::SessionId{0x7fff}};
        const auto refused = co_await Client::connect(server_address(), options);
        auto told = eventually([&] { return !reported.empty(); });
        co_await std::move(told);
        CHECK(reported.size() == 1);
        CHECK(reported.front() == Errc::kSessionExpired);
    });
}

TEST_CASE("a client that does not wait reports refused credentials", "[first_session]") {
    const zabd::testing::Server server;
    std::promise<boost::system::error_code> reported;
    const Options options{.operation_timeout = kOutOfReach,
                          .sasl = Sasl{.user = "nobody", .password = "wrong"},
                          .on_background_error = [&](const Failure& failure) { reported.set_value(failure.code()); },
                          .wait_for_session = false};
    BlockingClient client(server.address(), options);
    auto refusal = reported.get_future();
    REQUIRE(refusal.wait_for(kTimeMax) == std::future_status::ready);
    CHECK(refusal.get() == Errc::kAuthFailed);
    CHECK(client.async().state() == State::kAuthFailed);
}
