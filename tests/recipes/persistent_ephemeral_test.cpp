#include "recipes/persistent_ephemeral.hpp"

#include "tests/recipes/cable.hpp"
#include "tests/recipes/expect.hpp"
#include "tests/recipes/support.hpp"

#include <boost/asio/post.hpp>

#include <optional>
#include <string>
#include <vector>

namespace zabd::recipes::tests {

using client::CreateMode;
using client::Errc;

namespace {

constexpr const char* kKeptPath = "/members/me";

/// The data of the node if it belongs to the client's session.
asio::awaitable<std::optional<std::string>> own_data(Client& client) {
    const auto [error, node] = co_await client.get(kKeptPath, {.linearizable = true}, as_value);
    const bool own = !error && SessionId{node.stat.ephemeral_owner} == client.session().id;
    co_return own ? std::optional(node.data) : std::nullopt;
}

asio::awaitable<void> until_own(Client& client, std::string data) {
    co_await eventually([&] { return own_data(client); }, [&](const auto& found) { return found == data; });
}

asio::awaitable<boost::system::error_code> failure_of_node(PersistentEphemeral& node) {
    try {
        co_await node.established();
    } catch (const boost::system::system_error& failure) {
        co_return failure.code();
    }
    co_return boost::system::error_code{};
}

}  // namespace

TEST_CASE("a persistent ephemeral stands until it is closed", "[persistent_ephemeral]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        PersistentEphemeral node(client, kKeptPath, "hello");
        co_await node.established();
        CHECK(node.present());
        co_await expect(own_data(client), "hello");
        co_await node.set_data("changed");
        co_await expect(own_data(client), "changed");
        co_await node.close();
        CHECK_FALSE(node.present());
        co_await expect(client.exists(kKeptPath), std::nullopt);
        co_await expect(failure_of_node(node), Errc::kClosed);
    });
}

TEST_CASE("a persistent ephemeral that is destroyed goes, made or not", "[persistent_ephemeral]") {
    const bool made = GENERATE(false, true);
    CAPTURE(made);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        co_await client.ensure_path("/members");
        {
            PersistentEphemeral node(client, kKeptPath);
            if (made) co_await node.established();
            if (!made) co_await asio::post(asio::use_awaitable);  // the request is under way
        }
        if (!made) co_await until_idle(client);
        for (int i = 0; i < 3; ++i) {
            co_await expect(client.exists(kKeptPath, {.linearizable = true}), std::nullopt);
            co_await until_idle(client);
        }
    });
}

TEST_CASE("a persistent ephemeral comes back", "[persistent_ephemeral]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        auto other = co_await site.connect();
        PersistentEphemeral node(client, kKeptPath, "data");
        co_await node.established();
        for (int i = 0; i < 3; ++i) {
            SECTION("deleted by somebody") { co_await other.remove(kKeptPath); }
            SECTION("its session ended") { co_await site.expire(client); }
            SECTION("its connection was lost") { client.drop_connection(); }
            co_await until_own(client, "data");
            co_await eventually([&] { return node.present(); });
        }
        co_await node.close();
    });
}

TEST_CASE("data set while the connection is down are written afterwards", "[persistent_ephemeral]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        PersistentEphemeral node(client, kKeptPath, "old");
        co_await node.established();
        client.drop_connection();
        co_await node.set_data("new");
        co_await expect(own_data(client), "new");
        co_await site.expire(client);
        co_await node.set_data("newer");
        co_await expect(own_data(client), "newer");
        co_await node.close();
    });
}

TEST_CASE("what a former session has left is replaced on request", "[persistent_ephemeral]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto former = co_await site.connect();
        auto client = co_await site.connect();
        co_await former.ensure_path("/members");
        co_await former.create(kKeptPath, "of old", {.mode = CreateMode::kEphemeral});
        PersistentEphemeral node(client, kKeptPath, "of now", Leftover::kReplace);
        co_await node.established();
        co_await expect(own_data(client), "of now");
        co_await former.close();
        co_await expect(own_data(client), "of now");
        co_await node.close();
    });
}

TEST_CASE("what another session has is waited for", "[persistent_ephemeral]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto former = co_await site.connect();
        auto client = co_await site.connect();
        co_await former.ensure_path("/members");
        co_await former.create(kKeptPath, "of old", {.mode = CreateMode::kEphemeral});
        {
            PersistentEphemeral gives_up(client, kKeptPath, "of now");
            co_await until_idle(client);
        }
        PersistentEphemeral node(client, kKeptPath, "of now");
        co_await until_idle(client);
        CHECK_FALSE(node.present());
        co_await expect(own_data(former), "of old");
        co_await site.expire(former);
        co_await node.established();
        co_await expect(own_data(client), "of now");
        co_await node.close();
    });
}

TEST_CASE("a persistent ephemeral that is destroyed during its create spares another's node",
          "[persistent_ephemeral]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto owner = co_await site.connect();
        auto client = co_await site.connect();
        co_await owner.ensure_path("/members");
        co_await owner.create(kKeptPath, "kept", {.mode = CreateMode::kEphemeral});
        {
            const auto requests = client.counters().requests;
            PersistentEphemeral node(client, kKeptPath, "", Leftover::kWait);
            while (client.counters().requests == requests) co_await asio::post(asio::use_awaitable);
        }
        co_await until_idle(client);
        co_await expect(own_data(owner), "kept");
    });
}

TEST_CASE("one whose node is replaced gives way, and says so", "[persistent_ephemeral]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto first = co_await site.connect();
        auto second = co_await site.connect();
        PersistentEphemeral older(first, kKeptPath, "older");
        co_await older.established();
        PersistentEphemeral newer(second, kKeptPath, "newer", Leftover::kReplace);
        co_await newer.established();
        co_await eventually([&] { return older.failure() == Errc::kNodeExists; });
        co_await expect(failure_of_node(older), Errc::kNodeExists);
        co_await older.close();
        co_await expect(own_data(second), "newer");
        co_await newer.close();
    });
}

TEST_CASE("one whose node is replaced comes back once that node is gone, and not by force", "[persistent_ephemeral]") {
    const auto leftover = GENERATE(Leftover::kWait, Leftover::kReplace);
    const auto mode = GENERATE(CreateMode::kEphemeral, CreateMode::kPersistent);
    const Site site;
    std::vector<std::string> reports;
    run([&]() -> asio::awaitable<void> {
        const client::Options options{
            .on_background_error = [&](const auto& error) { reports.push_back(error.what()); }};
        auto client = co_await site.connect(options);
        auto other = co_await site.connect();
        PersistentEphemeral node(client, kKeptPath, "ours", leftover);
        co_await node.established();
        client::Multi replacement;
        replacement.remove(kKeptPath).create(kKeptPath, "theirs", {.mode = mode});
        co_await other.multi(replacement);
        co_await eventually([&] { return !reports.empty(); });
        co_await site.expire(client);
        co_await until_idle(client);
        CHECK(node.failure() == Errc::kNodeExists);
        CHECK_FALSE(node.stopped());
        const auto standing = co_await other.get(kKeptPath);
        CHECK(standing.data == "theirs");

        co_await other.remove(kKeptPath);
        co_await until_own(client, "ours");
        co_await node.established();
        CHECK_FALSE(node.failure());
        CHECK(reports.front() == "/members/me: another client has taken it; the client keeps trying");
        co_await node.close();
    });
}

TEST_CASE("one whose session has expired does not evict its successor", "[persistent_ephemeral]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        Cable cable(executor);
        Client first(executor, site.connection_string_at(cable.address()));
        PersistentEphemeral former(first, kKeptPath, "old");
        co_await former.established();
        const client::Options of_first{.session = first.session()};
        cable.cut();
        auto closer = co_await site.connect(of_first);
        co_await closer.close();
        auto second = co_await site.connect();
        PersistentEphemeral successor(second, kKeptPath, "new");
        co_await successor.established();
        cable.mend();
        co_await eventually(
            [&] { return first.session_id() != of_first.session->id && first.state() == client::State::kConnected; });
        co_await until_idle(first);
        co_await until_own(second, "new");
        co_await successor.close();
        co_await until_own(first, "old");
    });
}

TEST_CASE("a node that is not ephemeral is left alone", "[persistent_ephemeral]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        co_await client.ensure_path(kKeptPath);
        PersistentEphemeral node(client, kKeptPath);
        co_await expect(failure_of_node(node), Errc::kNodeExists);
        co_await node.close();
        const auto stat = co_await client.exists(kKeptPath);
        CHECK(stat.has_value());
    });
}

TEST_CASE("objects of one client share their node, which has the latest data", "[persistent_ephemeral]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        PersistentEphemeral older(client, kKeptPath, "older");
        co_await older.established();
        const auto before = co_await client.get(kKeptPath);
        PersistentEphemeral newer(client, kKeptPath, "newer");
        co_await newer.established();
        co_await expect(own_data(client), "newer");
        co_await newer.close();
        const auto after = co_await client.get(kKeptPath);
        CHECK(after.data == "older");
        CHECK(after.stat.czxid == before.stat.czxid);
        older = PersistentEphemeral(client, kKeptPath, "read-only", Leftover::kReplace, client::read_acl());
        co_await older.established();
        co_await expect(failure_of(older.set_data("refused")), Errc::kNoAuth);
        co_await site.expire(client);
        co_await until_own(client, "read-only");
    });
}

TEST_CASE("overwritten data are restored only if they are guarded", "[persistent_ephemeral]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        PersistentEphemeral node(client, kKeptPath, "wanted");
        co_await node.established();
        co_await client.set(kKeptPath, "other");
        co_await until_idle(client);
        co_await expect(own_data(client), "other");
        node.guard_data();
        co_await until_own(client, "wanted");
        co_await client.set(kKeptPath, "again");
        co_await until_own(client, "wanted");
    });
}

}  // namespace zabd::recipes::tests
