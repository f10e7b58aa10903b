// What holds for every recipe: the meaning of a time limit, the ACL, and the end of a sequence counter.
#include "recipes/barrier.hpp"
#include "recipes/counter.hpp"
#include "recipes/double_barrier.hpp"
#include "recipes/multi_lock.hpp"
#include "recipes/paths.hpp"
#include "recipes/queue.hpp"
#include "recipes/semaphore.hpp"
#include "recipes/service_registry.hpp"
#include "recipes/waiting.hpp"
#include "tests/recipes/cable.hpp"
#include "tests/recipes/expect.hpp"
#include "tests/recipes/support.hpp"

namespace zabd::recipes::tests {
namespace {

/// One of each recipe with a time limit.
struct WaitingRecipes {
    client::Handle client;
    Lock lock{client, "/lock"};
    MultiLock several{client, {"/one", "/two"}};
    Semaphore semaphore{client, "/semaphore", 1};
    Semaphore of_kazoo{client, "/kazoo", 1, {.flavor = Flavor::kKazoo}};
    Barrier barrier{client, "/barrier"};
    DoubleBarrier round{client, "/round", 1};
    QueueConsumer queue{client, "/queue"};

    static constexpr int kCount = 7;
    asio::awaitable<bool> succeeds(int number, Millis limit) {
        switch (number) {
            case 0: return got(lock.acquire_within(limit));
            case 1: return got(several.acquire_within(limit));
            case 2: return got(semaphore.acquire_within(limit));
            case 3: return got(of_kazoo.acquire_within(limit));
            case 4: return barrier.wait_for(limit);
            case 5: return round.enter_for(limit);
            default: return got(queue.take_for(limit));
        }
    }
};

TEST_CASE("a limit shorter than a round trip gets what is free", "[limit]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        QueueProducer producer(client, "/queue");
        co_await producer.put("entry");
        WaitingRecipes recipes{client};
        for (int number = 0; number < WaitingRecipes::kCount; ++number) {
            CAPTURE(number);
            auto attempt = recipes.succeeds(number, 1ms);
            co_await sleep_for(2ms);  // the limit runs from the call
            const auto began = Clock::now();
            const bool succeeded = co_await std::move(attempt);
            CHECK((succeeded || Clock::now() - began >= kReplyGrace));
        }
    });
}

TEST_CASE("without a server, a limit ends the wait", "[limit]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        const auto executor = co_await asio::this_coro::executor;
        Cable cable(executor);
        Client client(executor, site.connection_string_at(cable.address()), {.operation_timeout = kOutOfReach});
        co_await client.connected();
        DoubleBarrier entered(client, "/entered", 2);
        Tasks tasks(executor);
        tasks.start(expect(entered.enter_for(500ms), false));  // it cannot withdraw
        co_await until_idle(client);
        cable.cut();
        WaitingRecipes recipes{client};
        for (int number = 0; number < WaitingRecipes::kCount; ++number)
            tasks.start(expect(recipes.succeeds(number, 20ms), false));
        co_await tasks.join();
    });
}

TEST_CASE("after the deadline, work that gets no reply is cancelled", "[limit]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        const auto began = Clock::now();
        co_await unless_unreachable(client, kNoWait, sleep_for(kOutOfReach));
        CHECK(Clock::now() - began >= kReplyGrace);
    });
}

TEST_CASE("every node that a recipe creates has its ACL", "[acl]") {
    const client::AclList acl{{wire::kRead | wire::kWrite | wire::kCreate | wire::kDelete, {"world", "anyone"}}};
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        Lock lock(client, "/a/lock", {.acl = acl});
        Semaphore semaphore(client, "/b/semaphore", 1, {.acl = acl});
        Barrier barrier(client, "/c/barrier", acl);
        DoubleBarrier round(client, "/d/round", 1, acl);
        QueueProducer producer(client, "/e/queue", acl);
        QueueConsumer consumer(client, "/e/queue", {.acl = acl});
        Counter counter(client, "/f/counter", {.acl = acl});
        ServiceRegistry registry(client, "/g", acl);
        auto announced = registry.announce({.name = "web"});
        const auto grant = co_await lock.acquire();
        const auto lease = co_await semaphore.try_acquire();
        co_await barrier.set();
        co_await round.enter();
        co_await producer.put("entry");
        const auto claim = co_await consumer.claim();
        co_await counter.add(1);
        co_await announced.established();
        co_await registry.instances("absent");

        std::vector<std::string> paths(1, "/");
        for (std::size_t i = 0; i < paths.size(); ++i) {
            const auto children = co_await client.children(paths[i]);
            for (const auto& name : children.names) {
                paths.push_back(child_of(paths[i], name));
                const auto found = co_await client.get_acl(paths.back());
                CAPTURE(paths.back());
                CHECK(found.acl == acl);
            }
        }
        CHECK(paths.size() == 26);  // without the absent service
    });
}

// tests/e2e/test_recipes.py gives each of these parents two last numbers.
TEST_CASE("recipes reset an exhausted sequence counter once its node is empty", "[.][exhausted]") {
    run([&]() -> asio::awaitable<void> {
        auto client = co_await Client::connect(servers());
        co_await client.set("/lock", "kept");
        WaitingRecipes recipes{client};
        auto last = co_await recipes.lock.acquire();
        co_await expect(got(recipes.lock.acquire_within(20ms)), false);
        auto token = last.token();
        const auto take_turn = [&](asio::awaitable<Grant> acquire) -> asio::awaitable<void> {
            auto grant = co_await std::move(acquire);
            CHECK(std::exchange(token, grant.token()) < grant.token());
            co_await client.sync();
            CHECK(token == grant.token());
            co_await grant.release();
        };
        Tasks tasks(co_await asio::this_coro::executor);
        for (int i = 0; i < 6; ++i) tasks.start(take_turn(recipes.lock.acquire()));
        co_await until_idle(client);
        CHECK(token == last.token());
        co_await last.release();
        co_await tasks.join();
        const auto parent = co_await client.get("/lock");
        CHECK(parent.data == "kept");
        CHECK(parent.stat.czxid > last.token());

        for (int i = 0; i < 6; ++i) tasks.start(take_turn(recipes.semaphore.acquire()));
        co_await tasks.join();

        QueueProducer producer(client, "/queue");
        for (int i = 0; i < 2; ++i) co_await producer.put("entry");
        co_await expect(failure_of(producer.put("refused")), client::Errc::kBadArguments);
        for (int i = 0; i < 2; ++i) co_await recipes.queue.take();
        co_await expect(producer.put("next"), "queue-0000000000");
        const auto next = co_await recipes.queue.take();
        CHECK(next.at(0) == "next");
    });
}

}  // namespace
}  // namespace zabd::recipes::tests
