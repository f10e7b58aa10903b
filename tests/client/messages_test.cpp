// What a client reports: error texts, log lines and counters.
#include "client/blocking.hpp"
#include "tests/client/support.hpp"

#include <algorithm>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

using namespace zabd::client;
using namespace zabd::client::tests;

namespace {

std::string failure_of(const std::function<void()>& call) {
    try {
        call();
    } catch (const Failure& failure) {
        return failure.what();
    }
    return "none";
}

class Log {
public:
    [[nodiscard]] std::function<void(const std::string&)> take() {
        return [this](const std::string& line) {
            const std::scoped_lock lock(mutex_);
            lines_.push_back(line);
        };
    }
    /// How many lines begin and end so.
    [[nodiscard]] std::ptrdiff_t count(const std::string& begin, const std::string& end) {
        const std::scoped_lock lock(mutex_);
        return std::ranges::count_if(lines_,
                                     [&](const auto& line) { return line.starts_with(begin) && line.ends_with(end); });
    }

private:
    std::mutex mutex_;
    std::vector<std::string> lines_;
};

}  // namespace

TEST_CASE("a failure names operation, path and cause", "[messages]") {
    const Site site;
    BlockingClient client(site.connection_string());
    client.create("/a");
    CHECK(failure_of([&] { client.get("/no/such"); }) == "get /no/such: no such node");
    CHECK(failure_of([&] { client.create("/a"); }) == "create /a: the node exists");
    CHECK(failure_of([&] { client.create_protected("/b/c-"); }) == "create /b/c-: no such node");
    CHECK(failure_of([&] { client.remove("a"); }) == "remove a: bad arguments");
    Multi multi;
    multi.check("/a").set("/a", "new", 7).remove("/a");
    CHECK(failure_of([&] { client.multi(multi); }) == "multi, operation 2 of 3, set /a: the version does not match");
    client.close();
    CHECK(failure_of([&] { client.sync("/a"); }) == "sync /a: the client is closed");
}

TEST_CASE("without a server the cause is why there is no connection", "[messages]") {
    const auto address = closed_address();
    const auto limit = std::chrono::steady_clock::now() + 300ms;
    bool refused_in_time = false;  // a stall may use up the time before the first attempt has ended
    const auto note = [&](const std::string&) { refused_in_time |= std::chrono::steady_clock::now() < limit; };
    const Options options{.operation_timeout = 300ms, .connect_timeout = kOutOfReach, .log = note};
    const auto message = failure_of([&] { BlockingClient(address, options); });
    CHECK(message.starts_with("no session with " + address + " in 300 ms"));
    if (refused_in_time) CHECK(message == "no session with " + address + " in 300 ms: Connection refused");
    CHECK(failure_of([&] { BlockingClient("db1:99999"); }) ==
          "no session with db1:99999: connection string: db1:99999 has no port from 1 to 65535");
    run([&]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        const Client client(executor, address, options);
        co_await eventually([&] { return client.counters().connections_refused > 0; });
        std::string text;
        try {
            co_await client.set("/a", "", {.timeout = 20ms});
        } catch (const Failure& failure) {
            text = failure.what();
        }
        CHECK(text == "set /a: the request was not sent; it had no effect (no connection: Connection refused)");
    });
}

TEST_CASE("connections are logged and counted", "[messages]") {
    const Site site;
    Log log;
    run([&]() -> asio::awaitable<void> {
        const Options options{.connect_timeout = kOutOfReach, .log = log.take()};
        auto client = co_await site.connect(options);
        co_await client.create("/a");
        co_await lose_connection(client);
        co_await client.get("/a");
        const auto counters = client.counters();
        CHECK(counters.connections == 2);
        CHECK(counters.connections_lost == 1);
        CHECK(counters.sessions_lost == 0);
        CHECK(counters.requests == 2);
        CHECK(counters.answers == 2);
        CHECK(counters.bytes_sent > 0);
        CHECK(counters.bytes_received > 0);
        co_await client.close();
    });
    const auto server = server_address();
    CHECK(log.count("connected to " + server + ": session 0x", " ms") == 2);
    CHECK(log.count("lost the connection to " + server, ": dropped by the program") == 1);
}

TEST_CASE("a handler may stand where the options would", "[messages]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        std::string data;
        client.create("/a", "hello", [](boost::system::error_code, const Created&) {});
        client.get("/a", [&](boost::system::error_code, const NodeData& node) { data = node.data; });
        co_await client.sync("/", asio::use_awaitable);
        co_await eventually([&] { return data == "hello"; });
        const auto [error] = co_await client.remove("/none", as_value);
        CHECK(error == Errc::kNoNode);
    });
}
