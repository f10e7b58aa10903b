// The recipes through <zabd/zabd.hpp>, with a thread for each worker. recipe_rows.py says what each operation is.
#include "recipes/simple/zabd.hpp"
#include "tests/bench/recipe_drivers/workers.hpp"

#include <atomic>
#include <map>

namespace zabd::bench {
namespace {

using namespace simple;
using Worker = ThreadWorker<Client>;

void take_turns(auto recipe) {
    for (;;) {
        auto grant = recipe.acquire();
        count();
        grant.release();
    }
}

void lock(const Worker& worker) { take_turns(Lock(worker.client, kPath)); }

void read_write_lock(const Worker& worker) {
    ReadWriteLock both(worker.client, kPath);
    take_turns(worker.number % kWriterEvery == 0 ? both.write() : both.read());
}

void semaphore(const Worker& worker) { take_turns(Semaphore(worker.client, kPath, kLeases)); }

void election(const Worker& worker) {
    for (Election election(worker.client, kPath);;) {
        auto leadership = election.lead();
        count();
        leadership.release();
    }
}

void give_up(const Worker& worker) {
    Lock lock(worker.client, kPath);
    if (worker.number > 0) {
        const auto grant = lock.acquire();
        worker.all.arrive_and_wait();  // for ever
    }
    for (;;)
        if (!lock.acquire(kGiveUpAfter)) count();
}

void held(const Worker& worker) {
    const auto leadership = Election(worker.client, kPath).lead();
    repeat_lookup([&] { return leadership.held(); });
}

void counter(const Worker& worker) {
    for (Counter counter(worker.client, kPath);; count()) counter.add(1);
}

void queue(const Worker& worker) {
    Cancellation never;
    for (Queue queue(worker.client, kPath);; count()) {
        auto claim = queue.claim(never).value();
        queue.put(claim.messages().front());
        require(claim.done(), "a claim has ended");
    }
}

void barrier(const Worker& worker) {
    static std::atomic<std::size_t> arrivals;
    for (Barrier barrier(worker.client, kPath);;) {
        if (worker.number == 0) barrier.set();
        worker.all.arrive_and_wait();
        if (++arrivals % worker.load.workers == 0)
            barrier.remove();
        else
            barrier.wait();
        worker.all.arrive_and_wait();
        if (worker.number == 0) count(worker.load.workers);
    }
}

void double_barrier(const Worker& worker) {
    for (int round = 0;; ++round) {
        DoubleBarrier barrier(worker.client, kPath + "/" + std::to_string(round), worker.load.workers);
        worker.all.arrive_and_wait();
        barrier.enter();
        worker.all.arrive_and_wait();
        barrier.leave();
        worker.all.arrive_and_wait();
        if (worker.number == 0) count(worker.load.workers);
    }
}

const ServiceInstance kInstance{.name = kService, .address = "10.0.0.1", .port = 80};

void announce(const Worker& worker) {
    for (ServiceRegistry registry(worker.client, kPath);; count()) registry.announce(kInstance).remove();
}

void list_service(const Worker& worker) {
    for (ServiceRegistry registry(worker.client, kPath);; count(worker.load.nodes))
        require(registry.instances(kService).size() == worker.load.nodes, "instances are missing");
}

void watch_service(const Worker& worker) {
    std::atomic<unsigned> listed = 0;  // the wait for a bool would be no plain futex
    ServiceRegistry registry(worker.client, kPath);
    const auto watch = registry.watch(kService, [&](const auto& instances) {
        listed = static_cast<unsigned>(instances.size() - worker.load.nodes);
        listed.notify_one();
    });
    for (;; count(2)) {
        auto announced = registry.announce(kInstance);
        listed.wait(0);
        announced.remove();
        listed.wait(1);
    }
}

void load_cache(const Worker& worker) {
    for (;; count(worker.load.nodes))
        require(TreeCache(worker.client, kPath).find(kCachedPath).has_value(), "a node is missing");
}

void look_up(const Worker& worker) {
    const TreeCache cache(worker.client, kPath);
    repeat_lookup([&] { return cache.find(kCachedPath).has_value(); });
}

const std::map<std::string, void (*)(const Worker&)> kRecipes{
    {"lock", lock},
    {"read-write-lock", read_write_lock},
    {"semaphore", semaphore},
    {"election", election},
    {"give-up", give_up},
    {"held", held},
    {"counter", counter},
    {"queue", queue},
    {"barrier", barrier},
    {"double-barrier", double_barrier},
    {"register", announce},
    {"service-list", list_service},
    {"service-watch", watch_service},
    {"cache-load", load_cache},
    {"cache-lookup", look_up},
};

}  // namespace
}  // namespace zabd::bench

int main(int count, char** words) {
    using namespace zabd::bench;
    const Load load(count, words);
    std::vector<Client> sessions;
    while (sessions.size() < load.sessions())
        sessions.emplace_back(load.server, Options{.session_timeout = kSessionTimeout});
    run_threads(load, sessions, kRecipes.at(load.recipe));
}
