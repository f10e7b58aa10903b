// A client on a pool of threads, and handlers that do what they like.
#include "tests/client/support.hpp"

#include <boost/asio/detached.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_future.hpp>

#include <future>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

using namespace zabd::client;
using namespace zabd::client::tests;

namespace {

asio::awaitable<int> ask_often(Handle client, int times) {
    int there = 0;
    for (int n = 0; n < times; ++n) there += (co_await client.exists("/")).has_value();
    co_return there;
}

asio::awaitable<int> connect_and_ask(std::string servers, int times) {
    auto client = co_await Client::connect(std::move(servers));
    const auto there = co_await ask_often(client, times);
    co_await client.close();
    co_return there;
}

}  // namespace

TEST_CASE("a client made on a pool of threads works there", "[threads]") {
    constexpr int kTimes = 2000;
    const Site site;
    asio::thread_pool pool(4);
    CHECK(asio::co_spawn(pool, connect_and_ask(site.connection_string(), kTimes), asio::use_future).get() == kTimes);
}

TEST_CASE("many coroutines on a pool of threads share one client", "[threads]") {
    constexpr int kTimes = 500;
    const Site site;
    asio::thread_pool pool(4);
    Client client(pool, site.connection_string());
    std::vector<std::future<int>> asked;
    asked.reserve(8);
    for (int n = 0; n < 8; ++n) asked.push_back(asio::co_spawn(pool, ask_often(client, kTimes), asio::use_future));
    for (auto& each : asked) CHECK(each.get() == kTimes);
    client.close(asio::use_future).get();
    CHECK(client.state() == State::kClosed);
}

TEST_CASE("a handler that throws does the client no harm", "[threads]") {
    const Site site;
    asio::io_context context;
    Client client(context, site.connection_string());
    client.exists("/", {}, [](const auto&, const auto&) { throw std::runtime_error("by a handler"); });
    CHECK_THROWS_AS(context.run_for(kTimeMax), std::runtime_error);
    bool there = false;
    client.exists("/", {}, [&](const auto& error, const auto& stat) {
        there = !error && stat;
        client.close(asio::detached);
    });
    context.run_for(kTimeMax);
    CHECK(there);
}
