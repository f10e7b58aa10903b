// Sessions on a live server: lost connections, taking over, expiry, closing.
#include "tests/client/proxy.hpp"
#include "tests/client/support.hpp"

#include <limits>
#include <optional>

using namespace zabd::client;
using namespace zabd::client::tests;

namespace {

/// Ends a client's session as an expiry does: another client takes it over and closes it.
asio::awaitable<void> expire(const Site& site, Client& client) {
    const auto executor = co_await asio::this_coro::executor;
    const Options options{.session = client.session(), .renew_session = false};
    for (;;) {  // the client may take its session back first
        Client thief(executor, site.connection_string(), options);
        const auto [ended] = co_await thief.connected(Millis(0), asio::as_tuple(asio::use_awaitable));
        if (ended) co_return;
        co_await thief.close();
    }
}

/// close() waits for the end of the session, but for a second at most. A slower server deletes the node later.
asio::awaitable<void> close_and_expect_gone(Client& owner, Client& other, std::string ephemeral) {
    const auto began = std::chrono::steady_clock::now();
    co_await owner.close();
    if (std::chrono::steady_clock::now() - began >= 1s) {
        auto watch = other.make_watch();
        const auto stat = co_await other.exists(ephemeral, {.watch = &watch});
        if (stat) co_await next_of_node(watch);
    }
    co_await expect_node(other, ephemeral, false);
}

}  // namespace

TEST_CASE("a lost connection is made again, with the same session", "[sessions]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        const auto session = client.session();
        co_await client.create("/e", "", {.mode = CreateMode::kEphemeral});
        for (int i = 0; i < 3; ++i) {
            co_await lose_connection(client);
            CHECK(client.server().empty());
            co_await expect_node(client, "/e");
            CHECK(client.session().id == session.id);
            CHECK(client.server() == server_address());
        }
        CHECK(client.session_deadline() > std::chrono::steady_clock::now());
        CHECK(client.last_zxid().value != 0);
    });
}

TEST_CASE("what was under way when the connection broke is told apart", "[sessions]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        Proxy proxy(executor, server_address(), [] { return std::numeric_limits<std::size_t>::max(); });
        auto client = co_await Client::connect(site.connection_string_at(proxy.address()));
        proxy.be_silent(true);
        const auto sent = client.counters().bytes_sent;
        std::error_code write;
        std::error_code read = Errc::kSystemError;
        client.create("/a", "", {}, [&](boost::system::error_code error, const Created&) { write = error; });
        client.get("/", {}, [&](boost::system::error_code error, const NodeData&) { read = error; });
        co_await eventually([&] { return client.counters().bytes_sent > sent; });
        client.drop_connection();
        co_await eventually([&] { return write == Errc::kConnectionLoss; });
        CHECK(read == Errc::kSystemError);
        CHECK(may_have_been_applied(write));
        proxy.be_silent(false);
        co_await eventually([&] { return !read; });
    });
}

TEST_CASE("a session is taken over with its password, by nobody without", "[sessions]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        Session session;
        {
            auto first = co_await site.connect();
            co_await first.create("/e", "", {.mode = CreateMode::kEphemeral});
            session = first.session();
        }  // drops the connection only
        auto forged = session;
        forged.password[0] = static_cast<char>(forged.password[0] + 1);
        Client stranger(executor, site.connection_string(), {.session = forged, .renew_session = false});
        co_await expect(Errc::kSessionExpired, stranger.connected());
        CHECK(stranger.state() == State::kLost);

        const Options options{.session = session};  // within the co_await, g++ 12 would destroy it twice
        auto second = co_await site.connect(options);
        CHECK(second.session().id == session.id);
        const auto stat = co_await second.exists("/e");
        REQUIRE(stat);
        CHECK(stat->ephemeral_owner == static_cast<std::int64_t>(session.id));
        auto third = co_await site.connect();
        co_await close_and_expect_gone(second, third, "/e");
    });
}

TEST_CASE("an expired session is renewed, and everybody told", "[sessions]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        const auto old = client.session().id;
        co_await client.create("/e", "", {.mode = CreateMode::kEphemeral});
        auto watch = client.make_watch();
        auto tree = co_await client.watch("/", true);
        co_await expire(site, client);
        for (auto state = State::kConnected; state != State::kLost;) state = (co_await watch.next()).state;
        co_await client.connected();
        CHECK(client.session().id != old);
        co_await expect_node(client, "/e", false);
        co_await client.create("/after");
        for (std::string path; path != "/after";) path = (co_await next_of_node(tree)).path;
    });
}

TEST_CASE("without renewal the end of the session is the client's", "[sessions]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect({.renew_session = false});
        auto watch = client.make_watch();
        co_await expire(site, client);
        for (auto state = State::kConnected; state != State::kLost;) state = (co_await watch.next()).state;
        co_await expect(Errc::kSessionExpired, client.get("/"));
        co_await expect(Errc::kSessionExpired, client.connected());
        co_await client.close();
        CHECK(client.state() == State::kClosed);
    });
}

TEST_CASE("closing ends the session and all that waits", "[sessions]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto other = co_await site.connect();
        auto client = co_await site.connect();
        co_await client.create("/e", "", {.mode = CreateMode::kEphemeral});
        std::error_code end;
        client.get("/", {}, [&](boost::system::error_code error, const NodeData&) { end = error; });
        co_await close_and_expect_gone(client, other, "/e");
        CHECK(end == Errc::kClosed);
        co_await expect(Errc::kClosed, client.get("/"));
        co_await expect(Errc::kClosed, client.connected());
        co_await client.close();
    });
}

TEST_CASE("a client may be closed before it is connected", "[sessions]") {
    const Site site;
    const auto delay = GENERATE(0us, 100us, 300us, 600us, 1000us, 2000us, 5000us);
    run([&]() -> asio::awaitable<void> {
        Client client(co_await asio::this_coro::executor, site.connection_string());
        asio::steady_timer timer(co_await asio::this_coro::executor, delay);
        co_await timer.async_wait(asio::use_awaitable);
        co_await client.close();
        CHECK(client.state() == State::kClosed);
    });
}

TEST_CASE("the client goes on to the next server when one does not answer", "[sessions]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        Proxy silent(executor, server_address(), [] { return std::numeric_limits<std::size_t>::max(); });
        silent.be_silent(true);
        const auto servers = closed_address() + "," + silent.address() + "," + site.connection_string();
        auto client = co_await Client::connect(servers, {.connect_timeout = 300ms, .shuffle_hosts = false});
        CHECK(client.server() == server_address());
        CHECK(silent.connections_so_far() >= 1);
        // Once in each round, which begins with a refusal. A slow server needs more than one round.
        CHECK(silent.connections_so_far() <= client.counters().connections_refused);
    });
}

TEST_CASE("however long the servers are away, the client comes back in time for its session", "[sessions]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        const Proxy away(executor, server_address(), [] { return std::size_t{0}; });  // hangs up at once
        const Client client(executor, away.address(), {.session_timeout = 400ms});
        const auto began = std::chrono::steady_clock::now();
        co_await eventually([&] { return away.connections_so_far() >= 15; });
        zabd::timings::record_since("client: 15 attempts, one in each half of the session's timeout", began, 3s);
    });
}

TEST_CASE("a silent server is left for the session's sake", "[sessions]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        Proxy proxy(executor, server_address(), [] { return std::numeric_limits<std::size_t>::max(); });
        Client client(executor, site.connection_string_at(proxy.address()), {.session_timeout = 100ms});
        auto watch = client.make_watch();
        for (auto state = State::kConnecting; state != State::kConnected;) state = (co_await watch.next()).state;
        proxy.be_silent(true);
        const auto event = co_await watch.next();
        CHECK(event.state == State::kSuspended);
        zabd::timings::record_since("client: leaves a silent server before the session's deadline",
                                    client.session_deadline() - client.session_timeout(), client.session_timeout());
        proxy.be_silent(false);
        co_await client.connected();
    });
}

TEST_CASE("a reply above the limit breaks the connection, and is not asked for without pause", "[sessions]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        auto writer = co_await site.connect();
        co_await writer.create("/large", std::string(10'000, 'x'));
        Proxy proxy(executor, server_address(), [] { return std::numeric_limits<std::size_t>::max(); });
        auto client = co_await Client::connect(site.connection_string_at(proxy.address()), {.reply_bytes_max = 5'000});
        const auto error = co_await error_of(client.get("/large", {.timeout = 1s}));
        CHECK((error == Errc::kOperationTimeout || error == Errc::kNotSent));
        CHECK(proxy.connections_so_far() < 60);  // without a pause they would be thousands
        co_await expect_node(client, "/large");
    });
}
