#include "tests/recipes/support.hpp"

#include "wire/place_request.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <random>

namespace zabd::recipes::tests {

namespace {

std::string fresh_name() {
    std::random_device random;
    return fmt::format("/recipes-{:08x}{:08x}", random(), random());
}

}  // namespace

std::string servers() {
    const char* text = std::getenv("ZABD_CONNECT");
    if (text == nullptr) FAIL("set ZABD_CONNECT to the servers to test against, such as 127.0.0.1:2181");
    return text;
}

Site::Site() : chroot_(fresh_name()) {
    run([&]() -> asio::awaitable<void> {
        auto client = co_await Client::connect(servers());
        co_await client.ensure_path(chroot_);
        co_await client.close();
    });
}

std::string Site::connection_string() const { return connection_string_at(servers()); }

asio::awaitable<Client> Site::connect(client::Options options) const {
    co_return co_await Client::connect(connection_string(), std::move(options));
}

asio::awaitable<void> Site::expire(Client& client) const {
    const auto session = client.session();
    // The rightful owner may win its session back before the thief has closed it: then once more.
    for (;;) {
        const client::Options options{.session = session, .renew_session = false};
        Client thief(co_await asio::this_coro::executor, connection_string(), options);
        const auto [failed] = co_await thief.connected(kTimeMax, as_value);
        if (failed) break;
        co_await thief.close();
    }
    co_await eventually(
        [&] { return client.session_id() != session.id && client.state() == client::State::kConnected; });
}

asio::awaitable<void> Tasks::join() {
    while (running_ > 0) {
        changed_.expires_at(Clock::time_point::max());
        co_await changed_.async_wait(as_value);
    }
    if (failure_) std::rethrow_exception(std::exchange(failure_, nullptr));
}

asio::awaitable<void> sleep_for(Millis time) {
    asio::steady_timer timer(co_await asio::this_coro::executor, time);
    co_await timer.async_wait(asio::use_awaitable);
}

asio::awaitable<void> until_idle(client::Handle client) {
    for (;;) {
        const auto before = client.counters().requests;
        co_await client.sync("/");  // earlier replies and events come before its reply
        co_await client.sync("/");  // meanwhile their handlers run
        if (client.counters().requests == before + 2) co_return;
    }
}

asio::awaitable<bool> is_zookeeper(client::Handle client) {
    const auto reply = co_await client.place("/", "", {}, asio::use_awaitable);
    co_return wire::Decoder(reply).get_int() != wire::kPlaceTag;
}

asio::awaitable<void> until_children(client::Handle client, std::string path, std::size_t count) {
    co_await eventually([&] { return client.exists(path); },
                        [&](const auto& stat) { return stat && std::cmp_equal(stat->num_children, count); });
}

asio::awaitable<void> break_connections(std::vector<client::Handle> clients, const Tasks& tasks, const int& turns,
                                        Millis pause_min) {
    auto pause = pause_min;
    for (std::size_t i = 0; tasks.running() > 0; ++i) {
        const auto before = turns;
        clients[i % clients.size()].drop_connection();
        co_await sleep_for(pause);
        pause = std::max(pause_min, turns == before ? pause * 5 / 4 : pause / 2);
    }
}

bool run_out(asio::io_context& context, Millis limit) {
    const auto began = Clock::now();
    context.run_for(limit);
    timings::record_since("recipes: a case and its background work end", began, 30s);
    return context.stopped();
}

}  // namespace zabd::recipes::tests
