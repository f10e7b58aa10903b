// Feeds and caches while their servers fail or change. tests/e2e/test_recipe_feeds.py runs each case on an ensemble of
// three, and does to it what the case asks for. ZABD_CONNECT has the members in the order of their numbers.
#include "client/hosts.hpp"
#include "tests/recipes/cable.hpp"
#include "tests/recipes/expect.hpp"
#include "tests/recipes/following.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <iostream>

namespace zabd::recipes::tests::feed_faults {
namespace {

using client::Errc;

/// Returns when it is done. The clients keep working meanwhile.
asio::awaitable<void> order(std::string what) {
    std::cout << "order: " << what << '\n' << std::flush;
    auto done = std::async(std::launch::async, [] { return std::cin.get() == '\n'; });
    const auto is_done = [&] { return done.wait_for(0s) == std::future_status::ready; };
    co_await eventually(is_done);
    REQUIRE(done.get());
}

std::string member(const Site& site, std::size_t number) {
    const auto host = client::ConnectionString::parse(servers()).value().hosts.at(number - 1);
    return site.connection_string_at(fmt::format("{}:{}", host.name, host.port));
}

/// Its own client, which no earlier fault has struck.
asio::awaitable<void> set_node(std::string servers, std::string path, std::string data) {
    auto writer = co_await Client::connect(servers);
    co_await writer.set(path, data);
    co_await writer.close();
}

TEST_CASE("a feed and a cache go on at other members, without a new snapshot", "[.][failover]") {
    const std::string large(300'000, 'x');
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect(kHastyReconnects);
        co_await create_numbered(client, "/app", 2, large);
        const auto before = co_await snapshot_of(client, "/app");
        TreeCache cache(client, "/app");
        co_await cache.ready();
        Feed feed(client, "/app", before.position);
        const auto received = client.counters().bytes_received;
        std::string all;
        for (const auto* fault : {"hot restart", "kill the leader", "hot restart", "kill 1", "kill 2", "kill 3"}) {
            CAPTURE(fault);
            co_await set_node(site.connection_string(), "/app", "before");
            co_await order(fault);
            co_await set_node(site.connection_string(), "/app", "after");
            co_await expect(next_changes(feed, 2), "~/app=before ~/app=after");
            all += all.empty() ? "~/app=before ~/app=after" : " ~/app=before ~/app=after";
            co_await catch_up(client, cache);
            CHECK(cache.find("/app")->data == "after");
            co_await order("start all");
        }
        CHECK(client.counters().bytes_received - received < large.size());
        CHECK(std::ranges::count(cache.take_events(), TreeEvent::Type::kChanged, &TreeEvent::type) == 12);
        for (const std::size_t number : {1u, 2u, 3u}) {
            auto other = co_await Client::connect(member(site, number));
            Feed resumed(other, "/app", wire::parse_position(wire::position_text(before.position)).value());
            co_await expect(next_changes(resumed, 12), all);
        }
    });
}

TEST_CASE("a position that the log has lost is refused, and a cache loads again", "[.][too-old]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto writer = co_await Client::connect(member(site, 2));
        co_await create_numbered(writer, "/app", 3, "old");
        Cable cable(writer.get_executor());
        Client client(writer.get_executor(), site.connection_string_at(cable.address()), kHastyReconnects);
        const auto before = co_await snapshot_of(client, "/app");
        TreeCache cache(client, "/app");
        co_await cache.ready();
        cache.clear_events();
        cable.cut();
        client::Multi changes;
        changes.remove("/app/0").set("/app/1", "new").create("/app/3");
        co_await writer.multi(changes);
        co_await order("shorten the log of 1");
        cable.mend();
        Feed feed(client, "/app", before.position);
        co_await expect(failure_of(next_changes(feed, 1)), Errc::kPositionTooOld);
        co_await catch_up(client, cache);
        using enum TreeEvent::Type;
        const std::deque<TreeEvent> expected{
            {kStale}, {kRemoved, "/app/0"}, {kChanged, "/app/1"}, {kAdded, "/app/3"}, {kFresh}};
        CHECK(cache.take_events() == expected);
    });
}

TEST_CASE("a cache loads again from servers that have begun another history", "[.][other-history]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        const client::Options options{.session_timeout = 1s, .backoff_max = 100ms, .accept_older_state = true};
        auto client = co_await site.connect(options);
        co_await create_numbered(client, "/app", 3, "old");
        TreeCache cache(client, "/app");
        co_await cache.ready();
        co_await order("begin anew");
        auto writer = co_await site.connect();
        co_await create_numbered(writer, "/app", 2, "new");
        const auto real = co_await read_one_by_one(writer, "/app");
        const auto is_right = [&] { return cache.fresh() && state_of(cache, "/app") == real; };
        co_await eventually(is_right);
    });
}

TEST_CASE("a read-only server keeps a cache fresh, and interrupts a feed", "[.][read-only]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        Cable cable(co_await asio::this_coro::executor);
        const client::Options options{.backoff_max = 100ms, .allow_read_only = true};
        Client client(co_await asio::this_coro::executor, site.connection_string_at(cable.address()), options);
        const auto before = co_await snapshot_of(client, "/");
        TreeCache earlier(client, "/");
        co_await earlier.ready();
        cable.cut();
        co_await set_node(member(site, 1), "/", "missed");
        co_await order("lose the quorum");
        cable.mend();
        TreeCache later(client, "/");
        for (auto* cache : {&later, &earlier}) {
            co_await cache->settled();
            CHECK(cache->find("/")->data == "missed");
        }
        REQUIRE(client.state() == client::State::kConnectedReadOnly);
        Feed feed(client, "/", before.position);
        for (int attempt = 0; attempt < 4; ++attempt) {
            const auto changes = co_await feed.next();
            CHECK((changes.state == Changes::State::kInterrupted && changes.list.empty()));
            CHECK((earlier.fresh() && later.fresh()));
        }
        co_await order("start all");
        co_await set_node(site.connection_string(), "/", "again");
        co_await expect(next_changes(feed, 2), "~/=missed ~/=again");
        co_await catch_up(client, earlier);
        CHECK(earlier.find("/")->data == "again");
    });
}

TEST_CASE("a cache follows its tree while its server changes between releases", "[.][releases]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await Client::connect(member(site, 1), kHastyReconnects);
        TreeCache cache(client, "/");
        co_await cache.ready();
        for (int round = 0; round < 4; ++round) {
            CAPTURE(round);
            const bool has_feeds = round % 2 == 1;
            co_await order(has_feeds ? "run this release at 1" : "run a server without feeds at 1");
            auto writer = co_await Client::connect(member(site, 1));
            const auto parent = fmt::format("/{}", round);
            co_await create_numbered(writer, parent, 3, "value");
            if (has_feeds) co_await catch_up(client, cache);
            if (has_feeds) co_await writer.set_acl(parent, kNoReaders);  // which no watch reports
            co_await catch_up(client, cache);
            const auto real = co_await read_one_by_one(writer, "/");
            CHECK(state_of(cache, "/") == real);
            const auto error = co_await failure_of(snapshot_of(writer, "/"));
            CHECK((has_feeds ? !error : error == Errc::kUnimplemented));
        }
    });
}

}  // namespace
}  // namespace zabd::recipes::tests::feed_faults
