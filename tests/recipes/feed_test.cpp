// Feed and subtree::Snapshot. feed_faults_test.cpp has the cases that need more than a running server.
#include "recipes/feed.hpp"

#include "recipes/subtree/snapshot.hpp"
#include "tests/recipes/cable.hpp"
#include "tests/recipes/expect.hpp"
#include "tests/recipes/following.hpp"

#include <fmt/format.h>

namespace zabd::recipes::tests::feeds {
namespace {

using client::Errc;

/// Runs the body with a client, unless the server is ZooKeeper. That one has to refuse.
template <class Body>
void with_feeds(const Site& site, Body body) {
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect(kHastyReconnects);
        const bool refuses = co_await is_zookeeper(client);
        if (!refuses) co_return co_await body(client);
        for (const auto* root : {"/", "/missing"}) {
            co_await expect(failure_of(snapshot_of(client, root)), Errc::kUnimplemented);
            Feed feed(client, root, Position());
            co_await expect(failure_of(feed.next()), Errc::kUnimplemented);
        }
    });
}

/// Some snapshot windows of nodes below /big.
constexpr int kBigNodes = 120;
const std::string kBigValue(100'000, 'x');

/// The number of nodes that are left.
asio::awaitable<int> read_to_end(subtree::Snapshot& snapshot) {
    for (int count = 0;; ++count) {
        const auto node = co_await snapshot.next();
        if (!node) co_return count;
        CHECK((node->data == kBigValue));
    }
}

TEST_CASE("a feed continues a snapshot, below a chroot too", "[feed]") {
    const std::string root = GENERATE("/", "/app");
    const Site site;
    with_feeds(site, [&](Client& client) -> asio::awaitable<void> {
        co_await client.ensure_path("/app/old");
        const auto before = co_await snapshot_of(client, root);
        const auto read = co_await read_one_by_one(client, root);
        CHECK(before.nodes == read);
        co_await client.create("/app/old/deep", "1");
        co_await client.create("/apple");
        client::Multi both;
        both.set("/app/old/deep", "2").remove("/app/old/deep");
        co_await client.multi(both);
        Feed feed(client, root, before.position);
        co_await expect(
            next_changes(feed, root == "/" ? 4 : 3),
            fmt::format("+/app/old/deep=1 {}~/app/old/deep=2 -/app/old/deep", root == "/" ? "+/apple " : ""));
        co_await client.set(root, "top");
        co_await expect(next_changes(feed, 1), fmt::format("~{}=top", root));
    });
}

TEST_CASE("a feed may come before its root, and sees a session's end", "[feed]") {
    const Site site;
    with_feeds(site, [&](Client& client) -> asio::awaitable<void> {
        const auto before = co_await snapshot_of(client, "/a/b");
        CHECK(before.nodes.empty());
        Feed feed(client, "/a/b", before.position);
        auto owner = co_await site.connect();
        co_await owner.ensure_path("/a/b");
        co_await owner.create("/a/b/here", "", {.mode = client::CreateMode::kEphemeral});
        co_await owner.close();
        co_await expect(next_changes(feed, 3), "+/a/b +/a/b/here -/a/b/here");
    });
}

TEST_CASE("a feed misses and repeats nothing across connections, sessions and refreshes", "[feed]") {
    const Site site;
    with_feeds(site, [&](Client& client) -> asio::awaitable<void> {
        auto writer = co_await site.connect();
        const auto before = co_await snapshot_of(client, "/");
        Feed feed(client, "/", before.position);
        for (int round = 0; round < 6; ++round) {
            co_await writer.set("/", "a");
            if (round == 3) co_await site.expire(client);
            round % 2 == 0 ? feed.refresh() : client.drop_connection();
            co_await writer.set("/", "b");
            co_await expect(next_changes(feed, 2), "~/=a ~/=b");
        }
    });
}

TEST_CASE("the position of a quiet feed moves on", "[feed]") {
    const Site site;
    with_feeds(site, [&](Client& client) -> asio::awaitable<void> {
        const auto before = co_await snapshot_of(client, "/quiet");
        Feed feed(client, "/quiet", before.position);
        co_await feed.next();
        const auto elsewhere = co_await client.set("/", "");
        while (feed.position().zxid < elsewhere.mzxid) {
            const auto changes = co_await feed.next();
            CHECK(changes.list.empty());
        }
    });
}

TEST_CASE("a feed that is not read falls behind, and then has everything", "[feed]") {
    constexpr int kWrites = 150;
    const Site site;
    with_feeds(site, [&](Client& client) -> asio::awaitable<void> {
        const auto before = co_await snapshot_of(client, "/");
        Feed feed(client, "/", before.position);
        co_await feed.next();
        for (int i = 0; i < kWrites; ++i) co_await client.set("/", kBigValue);
        co_await until_idle(client);
        CHECK(client.counters().bytes_received < 2 * wire::kFeedWindowBytes);
        for (int version = 0; version < kWrites;) {
            const auto changes = co_await feed.next();
            for (const auto& change : changes.list) REQUIRE(change.version == ++version);
        }
    });
}

TEST_CASE("a feed shows no value that its client may not read", "[feed]") {
    const Site site;
    with_feeds(site, [&](Client& client) -> asio::awaitable<void> {
        co_await client.create("/app");
        const auto before = co_await snapshot_of(client, "/app");
        Feed feed(client, "/app", before.position);
        co_await client.create("/app/secret", "1", {.acl = &kNoReaders});
        co_await client.set("/app/secret", "2");
        co_await client.create("/app/open", "3");
        co_await expect(next_changes(feed, 2), "?/app/secret +/app/open=3");
        co_await client.set_acl("/app/open", kNoReaders);
        co_await expect(next_changes(feed, 1), "!/app/open");
        co_await client.set_acl("/app", kNoReaders);
        co_await expect(failure_of(next_changes(feed, 1)), Errc::kNoAuth);
        co_await expect(failure_of(snapshot_of(client, "/app")), Errc::kNoAuth);
    });
}

TEST_CASE("a position of another history is refused", "[feed]") {
    const Site site;
    with_feeds(site, [&](Client& client) -> asio::awaitable<void> {
        const auto now = co_await snapshot_of(client, "/");
        const auto [history, zxid] = now.position;
        Feed foreign(client, "/", {HistoryId{std::to_underlying(history) ^ 2}, zxid});
        co_await expect(failure_of(next_changes(foreign, 1)), Errc::kOtherHistory);
        Feed ahead(client, "/", {history, Zxid{zxid.value + (std::uint64_t{1} << 60)}});
        co_await expect(failure_of(next_changes(ahead, 1)), Errc::kOtherHistory);
    });
}

TEST_CASE("a feed that waits ends with close() or with its client", "[feed]") {
    const bool with_client = GENERATE(false, true);
    const Site site;
    with_feeds(site, [&](Client& client) -> asio::awaitable<void> {
        const auto before = co_await snapshot_of(client, "/");
        Feed feed(client, "/", before.position);
        Tasks tasks(co_await asio::this_coro::executor);
        tasks.start(expect(failure_of(next_changes(feed, 1)), with_client ? Errc::kClosed : Errc::kWatchClosed));
        co_await until_idle(client);
        if (with_client) co_await client.close();
        if (!with_client) feed.close();
        co_await tasks.join();
    });
}

TEST_CASE("a snapshot does not show the writes that happen while it is read", "[feed]") {
    const Site site;
    with_feeds(site, [&](Client& client) -> asio::awaitable<void> {
        co_await create_numbered(client, "/big", kBigNodes, kBigValue);
        subtree::Snapshot snapshot(client, "/big");
        co_await snapshot.next();
        client::Multi changes;
        changes.set("/big/100", "new").remove("/big/110").create("/big/late");
        co_await client.multi(changes);
        co_await expect(read_to_end(snapshot), kBigNodes);
        Feed feed(client, "/big", snapshot.position());
        co_await expect(next_changes(feed, 3), "~/big/100=new -/big/110 +/big/late");
    });
}

TEST_CASE("a snapshot goes on after a failure, unless what it has returned has changed", "[feed]") {
    const std::string what = GENERATE("connection", "session", "refusal", "change");
    CAPTURE(what);
    const Site site;
    with_feeds(site, [&](Client& writer) -> asio::awaitable<void> {
        co_await create_numbered(writer, "/big", kBigNodes, kBigValue);
        Cable cable(writer.get_executor());
        Client client(writer.get_executor(), site.connection_string_at(cable.address()), kHastyReconnects);
        co_await client.sync();
        subtree::Snapshot snapshot(client, "/big");
        co_await snapshot.next();
        if (what == "change") co_await writer.set("/big", "new");
        if (what == "refusal") cable.refuse(wire::OpCode::kExists, wire::ErrorCode::kThrottledOp, 1);
        if (what != "refusal") cable.cut();
        if (what == "session") {  // its requests are waiting when the client learns of that
            const client::Options options{.session = client.session()};
            auto thief = co_await site.connect(options);
            co_await thief.close();
        }
        cable.mend();
        if (what == "change") {
            co_await client.sync();
            co_return co_await expect(failure_of(read_to_end(snapshot)), Errc::kSnapshotLost);
        }
        for (int count = 0;;) {
            const auto [error, node] = co_await asio::co_spawn(client.get_executor(), snapshot.next(), as_value);
            if (error && what == "refusal") continue;
            if (error) std::rethrow_exception(error);
            if (!node) CHECK(count == kBigNodes);
            if (!node) break;
            REQUIRE(node->path == fmt::format("/big/{}", count++));
        }
    });
}

}  // namespace
}  // namespace zabd::recipes::tests::feeds
