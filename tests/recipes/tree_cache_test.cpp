#include "recipes/tree_cache.hpp"

#include "tests/recipes/cable.hpp"
#include "tests/recipes/expect.hpp"
#include "tests/recipes/following.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <climits>
#include <map>
#include <random>
#include <string>
#include <system_error>
#include <vector>

namespace zabd::recipes::tests {

using client::Errc;
using Type = TreeEvent::Type;

namespace {

constexpr const char* kTree = "/tree";

using Snapshot = std::map<std::string, std::pair<std::string, Zxid>>;  // path to data and czxid

void add_copy(const TreeCache& cache, const std::string& path, Snapshot& snapshot) {
    const auto* node = cache.find(path);
    if (node == nullptr) return;
    snapshot[path] = {node->data, node->stat.czxid};
    for (const auto& name : cache.children(path)) add_copy(cache, path + "/" + name, snapshot);
}

Snapshot copy_of(const TreeCache& cache) {
    Snapshot snapshot;
    add_copy(cache, kTree, snapshot);
    return snapshot;
}

asio::awaitable<void> add_real(Client& client, std::string path, Snapshot& snapshot) {
    const auto [missing, node] = co_await client.get(path, {}, as_value);
    if (missing) co_return;
    snapshot[path] = {node.data, node.stat.czxid};
    const auto children = co_await client.children(path);
    for (const auto& name : children.names) co_await add_real(client, path + "/" + name, snapshot);
}

asio::awaitable<void> until_equal(Client& client, const TreeCache& cache) {
    Snapshot real;
    co_await add_real(client, kTree, real);
    co_await eventually([&] { return copy_of(cache) == real; });
    CHECK(cache.size() == real.size());
}

/// A random change somewhere in a small tree; many of them fail, as it happens.
asio::awaitable<void> change_something(Client& client, std::minstd_rand& random) {
    std::string path = kTree;
    const auto depth = 1 + random() % 3;
    for (unsigned i = 0; i < depth; ++i) path += fmt::format("/{}", random() % 3);
    switch (random() % 4) {
        case 0: co_await client.remove(path, {}, as_value); break;
        case 1: co_await client.set(path, std::to_string(random()), {}, as_value); break;
        default: co_await client.create(path, std::to_string(random()), {}, as_value); break;
    }
}

std::string text_of(const TreeEvent& event) {
    switch (event.type) {
        case Type::kAdded: return "+" + event.path;
        case Type::kChanged: return "~" + event.path;
        case Type::kRemoved: return "-" + event.path;
        case Type::kFresh: return "fresh";
        case Type::kStale: return "stale";
        case Type::kLagged: return "lagged";
    }
    return "?";
}

/// The next events, as many as `expected` has words.
asio::awaitable<void> expect_events(TreeCache& cache, std::string expected) {
    std::string got;
    for (auto left = 1 + std::ranges::count(expected, ' '); left > 0; --left) {
        const auto event = co_await cache.next();
        got += text_of(event) + (left > 1 ? " " : "");
    }
    CHECK(got == expected);
}

/// The client of a cache. With `by_watch`, its server seems to have no feeds.
struct CacheClient {
    CacheClient(const Site& site, const asio::any_io_executor& executor, bool by_watch,
                const client::Options& options = kHastyReconnects)
        : cable(executor), client(executor, site.connection_string_at(cable.address()), options) {
        if (by_watch) cable.refuse(wire::OpCode::kExists, wire::ErrorCode::kNoNode, INT_MAX);
    }

    Cable cable;
    Client client;
};

asio::awaitable<void> expect_tree(client::Handle client, TreeCache& cache) {
    co_await catch_up(client, cache);
    const auto copy = state_of(cache, kTree);
    const auto real = co_await read_one_by_one(client, kTree);
    CHECK(copy == real);
    CHECK(cache.size() == real.size());
}

}  // namespace

TEST_CASE("a tree cache loads a tree and follows it", "[tree_cache]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        auto writer = co_await site.connect();
        co_await writer.create(kTree, "root");
        co_await writer.create("/tree/a", "1");
        co_await writer.create("/tree/a/b");
        co_await writer.create("/treetop", "no part of it");
        TreeCache cache(client, kTree);
        co_await cache.ready();
        CHECK(cache.size() == 3);
        REQUIRE(cache.find("/tree/a") != nullptr);
        CHECK(cache.find("/tree/a")->data == "1");
        CHECK(cache.find("/treetop") == nullptr);
        CHECK(cache.children(kTree) == std::vector<std::string>{"a"});
        co_await expect_events(cache, "+/tree +/tree/a +/tree/a/b");
        co_await expect_events(cache, "fresh");

        co_await writer.set("/tree/a", "2");
        co_await expect_events(cache, "~/tree/a");
        CHECK(cache.find("/tree/a")->data == "2");
        co_await writer.create("/tree/c");
        co_await expect_events(cache, "+/tree/c");
        co_await writer.remove("/tree/a/b");
        co_await expect_events(cache, "-/tree/a/b");
        co_await writer.remove("/tree/a");
        co_await expect_events(cache, "-/tree/a");
        CHECK(cache.children(kTree) == std::vector<std::string>{"c"});

        client::Multi again;
        again.remove("/tree/c").create("/tree/c");
        co_await writer.multi(again);
        co_await expect_events(cache, "-/tree/c +/tree/c");
        cache.close();
    });
}

TEST_CASE("a tree cache may come before its tree", "[tree_cache]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        TreeCache cache(client, kTree);
        co_await cache.ready();
        CHECK(cache.size() == 0);
        co_await client.ensure_path("/tree/a/b/c");
        co_await until_equal(client, cache);
        CHECK(cache.size() == 4);
    });
}

TEST_CASE("a tree cache follows many changes to the same end", "[tree_cache]") {
    const bool drops = GENERATE(false, true);
    CAPTURE(drops);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        const client::Options hasty{.backoff_min = 1ms, .backoff_max = 20ms};
        auto client = co_await site.connect(hasty);
        auto writer = co_await site.connect();
        co_await writer.create(kTree);
        TreeCache cache(client, kTree);
        std::minstd_rand random(7);
        for (int round = 0; round < 10; ++round) {
            CAPTURE(round);
            for (int i = 0; i < 60; ++i) {
                if (drops && i == 20) client.drop_connection();
                co_await change_something(writer, random);
            }
            if (drops && round == 5) co_await site.expire(client);
            co_await cache.ready();
            co_await until_equal(writer, cache);
        }
    });
}

TEST_CASE("a tree cache knows when it may be stale", "[tree_cache]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        Cable cable(co_await asio::this_coro::executor);
        const client::Options hasty{.backoff_min = 1ms, .backoff_max = 20ms};
        Client client(co_await asio::this_coro::executor, site.connection_string_at(cable.address()), hasty);
        auto writer = co_await site.connect();
        co_await writer.ensure_path("/tree/gone");
        TreeCache cache(client, kTree);
        co_await expect_events(cache, "+/tree +/tree/gone fresh");
        cable.cut();
        co_await expect_events(cache, "stale");
        CHECK_FALSE(cache.fresh());
        co_await writer.remove("/tree/gone");
        co_await writer.create("/tree/new");
        cable.mend();
        co_await expect_events(cache, "-/tree/gone +/tree/new fresh");
        CHECK(cache.fresh());
    });
}

TEST_CASE("a tree that is too large stops its cache", "[tree_cache]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        co_await client.create(kTree);
        for (int i = 0; i < 20; ++i) co_await client.create(fmt::format("/tree/{}", i), "0123456789");
        TreeCache few(client, kTree, {.nodes_max = 20});
        TreeCache small(client, kTree, {.bytes_max = 200});
        TreeCache enough(client, kTree, {.nodes_max = 21, .bytes_max = 1'000});
        co_await enough.ready();
        constexpr auto no_space = std::errc::no_buffer_space;
        co_await eventually([&] { return few.failure() == no_space && small.failure() == no_space; });
        boost::system::error_code error;
        try {
            co_await few.ready();
        } catch (const boost::system::system_error& failure) {
            error = failure.code();
        }
        CHECK(error == no_space);
    });
}

TEST_CASE("events that nobody takes are dropped, and that is told", "[tree_cache]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        co_await client.create(kTree);
        for (int i = 0; i < 20; ++i) co_await client.create(fmt::format("/tree/{}", i));
        TreeCache cache(client, kTree, {.events_max = 8});
        co_await cache.ready();
        co_await expect_events(cache, "lagged");
        auto event = co_await cache.next();
        while (event.type == Type::kAdded) event = co_await cache.next();
        CHECK(event.type == Type::kFresh);
    });
}

TEST_CASE("a closed tree cache tells those who wait", "[tree_cache]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        TreeCache cache(client, kTree);
        co_await expect_events(cache, "fresh");
        boost::system::error_code error;
        Tasks tasks(co_await asio::this_coro::executor);
        tasks.start([&]() -> asio::awaitable<void> {
            try {
                co_await cache.next();
            } catch (const boost::system::system_error& failure) {
                error = failure.code();
            }
        });
        co_await until_idle(client);
        cache.close();
        co_await tasks.join();
        CHECK(error == Errc::kClosed);
    });
}

TEST_CASE("a tree cache has the server's stats, and counts children that it may not read", "[tree_cache]") {
    const bool by_watch = GENERATE(false, true);
    CAPTURE(by_watch);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto writer = co_await site.connect();
        CacheClient own(site, writer.get_executor(), by_watch);
        TreeCache cache(own.client, kTree);
        co_await cache.ready();
        co_await writer.create(kTree);
        std::minstd_rand random(11);
        for (int round = 0; round < 6; ++round) {
            CAPTURE(round);
            if (round == 1) co_await writer.create("/tree/secret", "", {.acl = &kNoReaders});
            if (round == 2) co_await writer.create("/tree/own", "x", {.mode = client::CreateMode::kEphemeral});
            if (round == 3) co_await writer.remove("/tree/secret");
            if (round == 4) own.client.drop_connection();
            for (int i = 0; i < 40; ++i) co_await change_something(writer, random);
            co_await writer.create(fmt::format("/tree/round-{}", round));  // a watch hears nothing of the secret
            co_await expect_tree(own.client, cache);
        }
    });
}

TEST_CASE("a tree cache never shows a part of a transaction", "[tree_cache]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        auto writer = co_await site.connect();
        const bool mixes = co_await is_zookeeper(client);
        co_await create_numbered(writer, kTree, 200, "0");
        co_await client.sync();
        TreeCache cache(client, kTree);
        Tasks tasks(co_await asio::this_coro::executor);
        tasks.start([&]() -> asio::awaitable<void> {
            for (int value = 1; value <= 30; ++value) {
                client::Multi all;
                for (int i = 0; i < 200; ++i) all.set(fmt::format("/tree/{}", i), std::to_string(value));
                co_await writer.multi(all);
            }
        });
        co_await cache.ready();
        while (cache.find("/tree/0")->data != "30") {
            if (!mixes) REQUIRE(cache.find("/tree/0")->data == cache.find("/tree/199")->data);
            cache.clear_events();
            co_await cache.next();
        }
        co_await tasks.join();
        co_await expect_tree(client, cache);
    });
}

TEST_CASE("a tree cache drops a node that is closed to it, and gets one that is opened", "[tree_cache]") {
    const bool by_watch = GENERATE(false, true);
    const std::string closing = GENERATE("/tree/closing", "/tree");
    CAPTURE(by_watch, closing);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto owner = co_await site.connect();
        const bool waits = co_await is_zookeeper(owner) || by_watch;
        co_await owner.ensure_path("/tree/closing/below");
        co_await owner.create("/tree/opening", "new", {.acl = &kNoReaders});
        co_await owner.create("/tree/opening/below");
        const client::Options options{.session_timeout = waits ? 1s : kOutOfReach};
        CacheClient own(site, owner.get_executor(), by_watch, options);
        TreeCache cache(own.client, kTree);
        co_await expect_tree(own.client, cache);
        for (const auto* acl : {&kNoReaders, &client::open_acl()}) {
            co_await owner.set_acl(closing, *acl);
            co_await owner.set("/tree/closing", "new");
            co_await owner.set_acl("/tree/opening", client::open_acl());
            const auto real = co_await read_one_by_one(owner, kTree);
            const auto is_right = [&] { return state_of(cache, kTree) == real; };
            if (waits) co_await eventually(is_right);
            if (!waits) co_await catch_up(own.client, cache);
            CHECK(is_right());
        }
    });
}

TEST_CASE("a change below a node that was opened brings that node's subtree into a cache", "[tree_cache]") {
    const bool by_watch = GENERATE(false, true);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto owner = co_await site.connect();
        co_await create_numbered(owner, "/tree/opening", 3, "old");
        co_await owner.set_acl("/tree/opening", kNoReaders);
        CacheClient own(site, owner.get_executor(), by_watch);
        TreeCache cache(own.client, kTree);
        co_await owner.set("/tree/opening/0", "hidden");
        co_await expect_tree(own.client, cache);
        co_await owner.set_acl("/tree/opening", client::open_acl());
        co_await owner.set("/tree/opening/0", "new");
        co_await expect_tree(own.client, cache);
    });
}

TEST_CASE("a tree cache loads again when its client may read more", "[tree_cache]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto owner = co_await site.connect();
        co_await owner.add_auth("digest", "ann:secret");
        co_await owner.create(kTree);
        co_await owner.create("/tree/private", "old", {.acl = &client::creator_acl()});
        auto client = co_await site.connect();
        TreeCache cache(client, kTree);
        co_await expect_tree(client, cache);
        co_await client.add_auth("digest", "ann:secret");
        const bool watches = co_await is_zookeeper(client);
        if (watches) co_await owner.set("/tree/private", "new");
        co_await expect_tree(client, cache);
        CHECK(cache.size() == 2);
    });
}

TEST_CASE("constant changes of an ACL neither make a cache spin nor stop it", "[tree_cache]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        auto owner = co_await site.connect();
        co_await owner.create(kTree);
        TreeCache cache(client, kTree);
        int acls = 0;
        bool enough = false;
        Tasks tasks(co_await asio::this_coro::executor);
        tasks.start([&]() -> asio::awaitable<void> {
            for (; !enough || acls < 100; ++acls) co_await owner.set_acl(kTree, client::open_acl());
        });
        for (const auto* value : {"a", "b", "c"}) {
            co_await client.set(kTree, value);
            co_await cache.settled();
            CHECK(cache.find(kTree)->data == value);
        }
        enough = true;
        co_await tasks.join();
        CHECK(std::ranges::count(cache.take_events(), Type::kStale, &TreeEvent::type) < acls / 3);
    });
}

TEST_CASE("bursts of changes cost a tree cache only the nodes that change", "[tree_cache]") {
    constexpr int kChanged = 1'500;
    const bool by_watch = GENERATE(false, true);
    CAPTURE(by_watch);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto writer = co_await site.connect();
        const std::string large(100'000, 'x');
        co_await create_numbered(writer, "/tree/busy", kChanged, "0");
        co_await create_numbered(writer, "/tree/quiet", 40, large);
        CacheClient own(site, writer.get_executor(), by_watch);
        TreeCache cache(own.client, kTree);
        co_await catch_up(own.client, cache);
        const auto before = own.client.counters().bytes_received;
        for (const auto* value : {"1", "2", "3"}) {
            client::Multi burst;
            for (int i = 0; i < kChanged; ++i) burst.set(fmt::format("/tree/busy/{}", i), value);
            co_await writer.multi(burst);
            co_await catch_up(own.client, cache);
            for (const auto* path : {"/tree/busy/0", "/tree/busy/999", "/tree/busy/1499"})
                CHECK(cache.find(path)->data == value);
        }
        CHECK(own.client.counters().bytes_received - before < 20 * large.size());
    });
}

TEST_CASE("a tree cache that outlives its client stops", "[tree_cache]") {
    const bool by_watch = GENERATE(false, true);
    const std::string when = GENERATE("loading", "following", "unreadable");
    CAPTURE(by_watch, when);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        std::optional<CacheClient> own(std::in_place, site, co_await asio::this_coro::executor, by_watch);
        co_await own->client.create(kTree, "", {.acl = when == "unreadable" ? &kNoReaders : nullptr});
        TreeCache cache(own->client, kTree);
        if (when != "loading") co_await cache.ready();
        own.reset();
        const auto has_stopped = [&] { return cache.failure() == Errc::kClosed; };
        co_await eventually(has_stopped);
        CHECK_FALSE(cache.fresh());
        co_await expect(failure_of(cache.settled()), Errc::kClosed);
    });
}

}  // namespace zabd::recipes::tests
