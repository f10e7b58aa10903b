// Names of servers that are slow to resolve, and have more than one address. The program's own getaddrinfo() makes
// them.
#include "client/background.hpp"
#include "tests/client/support.hpp"
#include "tests/mock_resolver.hpp"
#include "wire/connect.hpp"

#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include <atomic>
#include <chrono>
#include <optional>
#include <thread>
#include <vector>

namespace timings = zabd::timings;
namespace wire = zabd::wire;
using zabd::SessionId;
using namespace zabd::client;
using namespace zabd::client::tests;
using boost::asio::ip::tcp;

namespace {

constexpr auto kSlowName = "slow.test";  // 127.0.0.2 and 127.0.0.1, after a while
constexpr auto kSlow = 1100ms;           // longer than a connection may take, and a question for the quorum
constexpr Millis kConnectTimeout{300};
constexpr auto kGrowingName = "growing.test";
std::atomic<const char*> growing_meaning = "";
constexpr auto kChangingName = "changing.test";
std::atomic<const char*> changing_meaning = "127.0.0.1";

/// Takes no connection: its queue is full, so that the system does not answer.
class Deaf {
public:
    Deaf(const asio::any_io_executor& executor, const tcp::endpoint& endpoint) : acceptor_(executor) {
        acceptor_.open(endpoint.protocol());
        acceptor_.bind(endpoint);
        acceptor_.listen(0);
        for (int i = 0; i < 4; ++i) {
            auto& socket = queued_.emplace_back(executor);
            socket.open(endpoint.protocol());
            socket.native_non_blocking(true);
            ::connect(socket.native_handle(), endpoint.data(), static_cast<socklen_t>(endpoint.size()));
        }
    }

private:
    tcp::acceptor acceptor_;
    std::vector<tcp::socket> queued_;
};

/// Greets, says whether it has a quorum ("isro"), and no more.
class Greeter {
public:
    Greeter(const asio::any_io_executor& executor, bool quorum, Millis delay = {})
        : quorum_(quorum), delay_(delay), acceptor_(executor, {asio::ip::address_v4::loopback(), 0}) {}

    [[nodiscard]] std::string address() const {
        return "127.0.0.1:" + std::to_string(acceptor_.local_endpoint().port());
    }
    void stop() { acceptor_.close(); }
    asio::awaitable<void> serve() {
        for (;;) {
            auto [error, socket] = co_await acceptor_.async_accept(as_value);
            if (error) co_return;
            std::string begin(4, '\0');
            co_await asio::async_read(socket, asio::buffer(begin), as_value);
            const bool asked = begin == "isro";
            const auto answer = asked ? std::string(quorum_ ? "rw" : "ro") : greeting();
            co_await sleep_for(delay_);
            co_await asio::async_write(socket, asio::buffer(answer), as_value);
            if (!asked) client_.emplace(std::move(socket));
        }
    }

private:
    [[nodiscard]] std::string greeting() const {
        std::string frame;
        wire::Encoder out(frame);
        wire::encode(out, wire::ConnectReply{.timeout_ms = 60'000, .session = SessionId{1}, .read_only = !quorum_});
        std::string framed;
        wire::Encoder(framed).put_counted(frame);
        return framed;
    }

    bool quorum_;
    Millis delay_;  // before each answer
    tcp::acceptor acceptor_;
    std::optional<tcp::socket> client_;
};

std::uint16_t server_port() {
    const auto address = server_address();
    return static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
}

tcp::endpoint dead_address() { return {asio::ip::make_address("127.0.0.2"), server_port()}; }

}  // namespace

extern "C" int getaddrinfo(const char* name, const char* service, const addrinfo* hints, addrinfo** result) {
    const auto meaning = [](std::string_view asked) -> std::string {
        if (asked == kGrowingName) return growing_meaning.load();
        if (asked == kChangingName) return changing_meaning.load();
        if (asked != kSlowName) return *changing_meaning == '\0' ? "" : "silent";  // no thread stays for later forks
        std::this_thread::sleep_for(kSlow);
        return "127.0.0.2 127.0.0.1";
    };
    return zabd::mock_getaddrinfo(meaning, name, service, hints, result);
}

TEST_CASE("a client goes past a silent name, and keeps an address until its name is withdrawn", "[client]") {
    run([]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        const Host host{kChangingName, server_port()};
        const auto servers = "silent.test:1," + host.name + ":" + std::to_string(host.port);
        const Options options{.connect_timeout = 100ms, .shuffle_hosts = false};
        for (int round = 0; round < 2; ++round) {
            Client client(executor, servers, options);
            const auto [error] = co_await client.connected(kTimeMax, as_value);
            CHECK(!error);
            co_await client.close();
            changing_meaning = "silent";
        }
        changing_meaning = "";
        Resolved found;
        for (const auto end = timings::Clock::now() + kTimeMax; !found.error && timings::Clock::now() < end;) {
            auto lookup = resolve(host, [] { return false; });
            found = co_await std::move(lookup);
        }
        CHECK(found.endpoints.empty());
    });
}

TEST_CASE("a server's dead address is given up in time, however long its name took to resolve", "[client]") {
    run([]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        const Deaf deaf(executor, dead_address());
        Options options;
        options.connect_timeout = kConnectTimeout;
        const auto server = std::string(kSlowName) + ":" + std::to_string(server_port());
        Client client(executor, server, options);
        const auto began = timings::Clock::now();
        const auto [error] = co_await client.connected(kTimeMax, as_value);
        timings::record_since("client: connects past a slow name and a dead address", began, 5s);
        CHECK(!error);
        co_await client.close();
    });
}

TEST_CASE("a client resolves its name again, and tries the address that it has lost last", "[client]") {
    run([]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        const auto port = ":" + std::to_string(server_port());
        std::vector<std::string> log;
        const Options options{.connect_timeout = kOutOfReach,
                              .shuffle_hosts = false,
                              .log = [&](const std::string& line) { log.push_back(line); }};
        growing_meaning = "127.0.0.1";
        Client client(executor, kGrowingName + port, options);
        co_await client.sync();
        CHECK(client.server() == kGrowingName + port);

        growing_meaning = "127.0.0.1 127.0.0.2 127.0.0.3";
        co_await lose_connection(client);
        co_await client.sync();
        CHECK(client.server() == server_address());
        REQUIRE(log.size() == 5);
        CHECK(log[2] == "cannot connect to 127.0.0.2" + port + ": Connection refused");
        CHECK(log[3] == "cannot connect to 127.0.0.3" + port + ": Connection refused");
        co_await client.close();
    });
}

TEST_CASE("a server that always needs longer than connect_timeout grants a session", "[client]") {
    run([]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        Greeter slow(executor, true, 150ms);
        asio::co_spawn(executor, slow.serve(), asio::detached);
        const Options options{.connect_timeout = 100ms};
        Client client(executor, slow.address(), options);
        const auto [error] = co_await client.connected(kTimeMax, as_value);
        CHECK(!error);
        client.drop_connection();  // the greeter would not answer the end of the session
        co_await client.close();
        slow.stop();
    });
}

TEST_CASE("the search for a server with a quorum goes past one that does not answer", "[client]") {
    run([]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        Greeter alone(executor, false);
        Greeter member(executor, true);
        asio::co_spawn(executor, alone.serve(), asio::detached);
        asio::co_spawn(executor, member.serve(), asio::detached);
        const Deaf deaf(executor, dead_address());
        Options options;
        options.connect_timeout = kOutOfReach;
        options.allow_read_only = true;
        options.shuffle_hosts = false;
        const auto slow = std::string(kSlowName) + ":" + std::to_string(server_port());
        Client client(executor, alone.address() + "," + slow + "," + member.address(), options);
        co_await client.connected();
        CHECK(client.state() == State::kConnectedReadOnly);
        co_await eventually([&] { return client.state() == State::kConnected; });
        co_await client.close();
        alone.stop();
        member.stop();
    });
}
