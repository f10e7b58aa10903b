// Recipes on threads without Asio, and recipes in what is moved.
#include "recipes/blocking.hpp"

#include "tests/recipes/support.hpp"

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace zabd::recipes::tests {
namespace {

using client::BlockingClient;

/// As programs have it: made by a function, kept in a container.
struct Worker {
    explicit Worker(Client made) : client(std::move(made)), lock(client, "/lock") {}
    Client client;
    Lock lock;
};

}  // namespace

TEST_CASE("threads take turns with a blocking lock", "[blocking]") {
    const Site site;
    BlockingClient client(site.connection_string());
    BlockingLock lock(client, "/lock");
    std::atomic<int> inside = 0;
    std::atomic<int> turns = 0;
    std::atomic<bool> crowded = false;
    std::vector<std::thread> threads;
    for (int n = 0; n < 4; ++n) {
        threads.emplace_back([&] {
            for (int turn = 0; turn < 10; ++turn) {
                const auto grant = lock.acquire();
                if (++inside > 1) crowded = true;
                turns += grant.held();
                --inside;
            }
        });
    }
    for (auto& thread : threads) thread.join();
    CHECK(!crowded);
    CHECK(turns == 40);
}

TEST_CASE("eight threads lock, read and write while connections break", "[blocking]") {
    const Site site;
    BlockingClient client(site.connection_string());
    client.create("/count", "0");
    std::atomic<int> done = 0;
    std::atomic<int> unsure = 0;
    const auto count_up = [&](BlockingLock& lock) {
        try {
            const auto grant = lock.acquire();
            const auto before = client.get("/count");
            client.set("/count", std::to_string(std::stoi(before.data) + 1), {.version = before.stat.version});
            ++done;
        } catch (const boost::system::system_error& failure) {
            unsure += client::may_have_been_applied(failure.code());
        }
    };
    std::vector<std::thread> threads;
    for (int n = 0; n < 8; ++n) {
        threads.emplace_back([&, n] {
            BlockingLock lock(client, "/lock");
            for (int turn = 0; turn < 40; ++turn) {
                count_up(lock);
                if (turn % 8 == n) client.async().drop_connection();
            }
        });
    }
    for (auto& thread : threads) thread.join();
    const auto counted = std::stoi(client.get("/count").data);
    CHECK(done > 200);
    CHECK(counted >= done);
    CHECK(counted <= done + unsure);
}

TEST_CASE("a blocking lock is waited for as long as one says", "[blocking]") {
    const Site site;
    BlockingClient client(site.connection_string());
    BlockingLock lock(client, "/lock");
    auto held = lock.acquire(kTimeMax);
    REQUIRE(held);
    CHECK(!lock.try_acquire());
    CHECK(!lock.acquire(50ms));
    client.run(until_idle(client.async()));
    CHECK(lock.contenders().size() == 1);
    held->release();
    CHECK(held->state() == GrantState::kLost);
    CHECK(lock.try_acquire());
}

TEST_CASE("blocking recipes may outlive their client", "[blocking]") {
    const Site site;
    auto client = std::make_unique<BlockingClient>(site.connection_string());
    BlockingLeaderLatch latch(*client, "/leader");
    const auto leadership = latch.lead();
    CHECK(leadership.held());
    client.reset();
    CHECK(!leadership.perhaps_held());
    CHECK_THROWS_AS(latch.lead(kTimeMax), boost::system::system_error);
}

TEST_CASE("a blocking queue and cache", "[blocking]") {
    const Site site;
    BlockingClient client(site.connection_string());
    BlockingTreeCache cache(client, "/");
    cache.ready();
    BlockingQueue queue(client, "/queue");
    CHECK(!queue.take(20ms));
    queue.put({"one"});
    queue.put({"two"});
    CHECK(queue.take(kTimeMax) == Messages{"one"});
    auto claim = queue.claim(kTimeMax);
    REQUIRE(claim);
    CHECK(claim->messages() == Messages{"two"});
    CHECK(claim->done());
    while (!cache.find("/queue")) REQUIRE(cache.next(kTimeMax));
    CHECK(cache.fresh());
}

TEST_CASE("a client and its lock may be moved together", "[lock]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        std::vector<Worker> workers;
        for (int n = 0; n < 3; ++n) workers.emplace_back(co_await site.connect());
        for (auto& worker : workers) {
            const auto grant = co_await worker.lock.acquire();
            CHECK(grant.held());
        }
    });
}

}  // namespace zabd::recipes::tests
