// The recipes through the Asio interface, with all workers on one thread. recipe_rows.py says what each operation is.
#include "client/client.hpp"
#include "recipes/barrier.hpp"
#include "recipes/counter.hpp"
#include "recipes/double_barrier.hpp"
#include "recipes/leader_latch.hpp"
#include "recipes/queue.hpp"
#include "recipes/rw_lock.hpp"
#include "recipes/semaphore.hpp"
#include "recipes/service_registry.hpp"
#include "recipes/tree_cache.hpp"
#include "recipes/waiting.hpp"
#include "tests/bench/recipe_drivers/workers.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include <exception>
#include <map>

namespace zabd::bench {
namespace {

using namespace recipes;
using Task = boost::asio::awaitable<void>;

/// std::barrier for coroutines.
class Rendezvous {
public:
    Rendezvous(const boost::asio::any_io_executor& executor, std::size_t parties)
        : complete_(executor), parties_(parties) {}

    Task arrive_and_wait() {
        if (++arrivals_ % parties_ == 0)
            complete_.notify();
        else
            co_await complete_.wait();
    }

private:
    Signal complete_;
    std::size_t parties_;
    std::size_t arrivals_ = 0;
};

struct Worker {
    const Load& load;
    client::Handle client;
    std::size_t number;
    Rendezvous& all;
};

template <class Recipe>
Task take_turns(Recipe& recipe, boost::asio::awaitable<Grant> (Recipe::*acquire)()) {
    for (;;) {
        auto grant = co_await (recipe.*acquire)();
        count();
        co_await grant.release();
    }
}

Task lock(Worker worker) {
    Lock lock(worker.client, kPath);
    co_await take_turns(lock, &Lock::acquire);
}

Task read_write_lock(Worker worker) {
    ReadWriteLock both(worker.client, kPath);
    auto& lock = worker.number % kWriterEvery == 0 ? both.write() : both.read();
    co_await take_turns(lock, &Lock::acquire);
}

Task semaphore(Worker worker) {
    Semaphore semaphore(worker.client, kPath, kLeases);
    co_await take_turns(semaphore, &Semaphore::acquire);
}

Task election(Worker worker) {
    LeaderLatch latch(worker.client, kPath);
    co_await take_turns(latch, &LeaderLatch::lead);
}

Task give_up(Worker worker) {
    Lock lock(worker.client, kPath);
    if (worker.number > 0) {
        const auto grant = co_await lock.acquire();
        co_await worker.all.arrive_and_wait();  // for ever
    }
    for (;;) {
        const auto grant = co_await lock.acquire_within(kGiveUpAfter);
        if (!grant) count();
    }
}

Task held(Worker worker) {
    LeaderLatch latch(worker.client, kPath);
    const auto leadership = co_await latch.lead();
    repeat_lookup([&] { return leadership.held(); });
}

Task counter(Worker worker) {
    for (recipes::Counter counter(worker.client, kPath);; count()) co_await counter.add(1);
}

Task queue(Worker worker) {
    QueueProducer producer(worker.client, kPath);
    for (QueueConsumer consumer(worker.client, kPath);; count()) {
        auto claim = co_await consumer.claim();
        co_await producer.put(claim.messages());
        require(co_await claim.done(), "a claim has ended");
    }
}

Task priority_queue(Worker worker) {
    QueueProducer producer(worker.client, kPath);
    QueueConsumer consumer(worker.client, kPath, {.form = QueueForm::kPriority});
    for (int priority = 0;; priority = (priority + 1) % kPriorities) {
        auto messages = co_await consumer.take();
        co_await producer.put_with_priority(std::move(messages), priority);
        count();
    }
}

Task barrier(Worker worker) {
    static std::size_t arrivals = 0;
    for (Barrier barrier(worker.client, kPath);;) {
        if (worker.number == 0) co_await barrier.set();
        co_await worker.all.arrive_and_wait();
        if (++arrivals % worker.load.workers == 0) {
            co_await worker.client.exists(kPath);  // or the removal would overtake the waiters, who all ask at once
            co_await barrier.remove();
        } else {
            co_await barrier.wait();
        }
        co_await worker.all.arrive_and_wait();
        if (worker.number == 0) count(worker.load.workers);
    }
}

Task double_barrier(Worker worker) {
    for (int round = 0;; ++round) {
        DoubleBarrier barrier(worker.client, kPath + "/" + std::to_string(round), worker.load.workers);
        co_await barrier.enter();
        co_await worker.all.arrive_and_wait();
        co_await barrier.leave();
        co_await worker.all.arrive_and_wait();
        if (worker.number == 0) count(worker.load.workers);
    }
}

const ServiceInstance kInstance{.name = kService, .address = "10.0.0.1", .port = 80};

Task announce(Worker worker) {
    for (ServiceRegistry registry(worker.client, kPath);; count()) {
        auto announced = registry.announce(kInstance);
        co_await announced.established();
        co_await announced.close();
    }
}

Task list_service(Worker worker) {
    for (ServiceRegistry registry(worker.client, kPath);; count(worker.load.nodes)) {
        const auto instances = co_await registry.instances(kService);
        require(instances.size() == worker.load.nodes, "instances are missing");
    }
}

Task watch_service(Worker worker) {
    ServiceRegistry registry(worker.client, kPath);
    auto watch = registry.watch(kService);
    const auto all = co_await watch.next_changes();
    require(all.size() == worker.load.nodes, "instances are missing");
    for (;; count(2)) {
        auto announced = registry.announce(kInstance);
        const auto joined = co_await watch.next_changes();
        co_await announced.close();
        const auto left = co_await watch.next_changes();
        require(joined.at(0).instance && !left.at(0).instance, "a change is missing");
    }
}

Task load_cache(Worker worker) {
    for (;; count(worker.load.nodes)) {
        TreeCache cache(worker.client, kPath);
        co_await cache.ready();
        require(cache.find(kCachedPath) != nullptr, "a node is missing");
    }
}

Task look_up(Worker worker) {
    TreeCache cache(worker.client, kPath);
    co_await cache.ready();
    repeat_lookup([&] { return cache.find(kCachedPath) != nullptr; });
}

const std::map<std::string, Task (*)(Worker)> kRecipes{
    {"lock", lock},
    {"read-write-lock", read_write_lock},
    {"semaphore", semaphore},
    {"election", election},
    {"give-up", give_up},
    {"held", held},
    {"counter", counter},
    {"queue", queue},
    {"priority-queue", priority_queue},
    {"barrier", barrier},
    {"double-barrier", double_barrier},
    {"register", announce},
    {"service-list", list_service},
    {"service-watch", watch_service},
    {"cache-load", load_cache},
    {"cache-lookup", look_up},
};

Task work(Worker worker) {
    co_await worker.client.connected();
    co_await worker.all.arrive_and_wait();
    co_await kRecipes.at(worker.load.recipe)(worker);
}

}  // namespace
}  // namespace zabd::bench

int main(int count, char** words) {
    using namespace zabd::bench;
    const Load load(count, words);
    boost::asio::io_context io(1);
    std::vector<zabd::client::Client> sessions;
    while (sessions.size() < load.sessions())
        sessions.emplace_back(io, load.server, zabd::client::Options{.session_timeout = kSessionTimeout});
    Rendezvous all(io.get_executor(), load.workers);
    for (std::size_t number = 0; number < load.workers; ++number) {
        boost::asio::co_spawn(io, work({load, sessions[number % sessions.size()], number, all}),
                              [](const std::exception_ptr& failure) { std::rethrow_exception(failure); });
    }
    io.run();
}
