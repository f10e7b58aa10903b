// Reads of local state, which must not wait for the client's thread.
#include "recipes/blocking.hpp"
#include "tests/recipes/simple_support.hpp"

#include <sys/resource.h>

#include <atomic>
#include <future>
#include <thread>
#include <vector>

namespace zabd::recipes::tests {
namespace {

/// Keeps the client's thread busy while it lives.
class StuckThread {
public:
    explicit StuckThread(client::BlockingClient& client) {
        std::promise<void> begun;
        auto stuck = begun.get_future();
        client.thread()->post([begun = std::move(begun), end = end_.get_future()]() mutable {
            begun.set_value();
            end.wait();
        });
        stuck.wait();
    }

private:
    std::promise<void> end_;  // its destructor ends the wait
};

long sleeps_of_this_thread() {
    rusage used{};
    ::getrusage(RUSAGE_THREAD, &used);
    return used.ru_nvcsw;
}

}  // namespace

TEST_CASE("a grant and a cache answer while the client's thread is stuck", "[blocking]") {
    const Site site;
    client::BlockingClient client(site.connection_string(), {.session_timeout = kOutOfReach});
    client.create("/limit", "7");
    BlockingTreeCache cache(client, "/");
    cache.ready();
    const auto grant = BlockingLock(client, "/lock").acquire();
    const StuckThread stuck(client);
    CHECK(grant.held());
    CHECK_FALSE(grant.revocation_requested());
    CHECK(grant.changed(GrantState::kUncertain, kOutOfReach) == GrantState::kHeld);
    CHECK(cache.fresh());
    CHECK(cache.find("/limit").value().data == "7");
    CHECK(cache.children("/limit").empty());
}

TEST_CASE("a grant is lost by the clock while the client's thread is stuck", "[blocking][expiry]") {
    const Site site;
    client::BlockingClient holder(site.connection_string(), {.session_timeout = 1s});
    client::BlockingClient rival(site.connection_string());
    const auto grant = BlockingLock(holder, "/lock").acquire();
    {
        const StuckThread stuck(holder);
        const auto next = BlockingLock(rival, "/lock").acquire();
        CHECK(grant.state() == GrantState::kLost);
    }
    holder.run(holder.async().connected());
    CHECK(grant.state() == GrantState::kLost);
}

TEST_CASE("a release that is not done in time goes on without its grant", "[blocking]") {
    const Site site;
    client::BlockingClient client(site.connection_string());
    BlockingLock lock(client, "/lock");
    {
        std::optional grant = lock.acquire();
        const StuckThread stuck(client);
        CHECK_FALSE(grant->release(1ms));
        grant.reset();
    }
    CHECK(lock.acquire().release(kTimeMax));
}

TEST_CASE("simple: reads of local state do not sleep", "[simple]") {
    constexpr int kRounds = 1000;
    const Site site;
    simple::Client client(site.connection_string(), {.session_timeout = kOutOfReach});
    const simple::EphemeralNode node(client, "/app/node");
    const simple::TreeCache cache(client, "/app");
    const auto grant = simple::Lock(client, "/lock").acquire();
    int right = 0;
    const auto before = sleeps_of_this_thread();
    for (int round = 0; round < kRounds; ++round) {
        right += grant.held() && node.present() && cache.fresh() && cache.find("/app/node") &&
                 cache.children("/app").size() == 1 && client.state() == simple::State::kConnected &&
                 client.session_id() != 0;
    }
    CHECK(sleeps_of_this_thread() - before < kRounds / 10);
    CHECK(right == kRounds);

    client.close();
    CHECK_FALSE((grant.held() || node.present() || cache.fresh()));
    CHECK(simple::tests::refusal_of([&] { return cache.find("/app"); }) == simple::Errc::kClosed);
}

TEST_CASE("simple: a cache follows its tree while threads look things up without a pause", "[simple]") {
    const Site site;
    simple::Client client(site.connection_string());
    client.create_with_parents("/app/value", std::string(100, 'a'));
    simple::TreeCache cache(client, "/app");
    std::atomic<bool> torn = false;
    std::vector<std::jthread> readers;
    while (readers.size() < 3) {
        readers.emplace_back([&](const std::stop_token& stop) {
            while (!stop.stop_requested()) {
                const auto data = cache.find("/app/value").value().data;
                if (data != std::string(100, data.at(0)) || cache.children("/app").empty()) torn = true;
            }
        });
    }
    for (char letter = 'b'; letter <= 'k'; ++letter) {
        const std::string data(100, letter);
        client.commit(simple::Transaction().set("/app/value", data).create(std::string("/app/") + letter));
        cache.sync();
        CHECK(cache.find("/app/value").value().data == data);
    }
    CHECK_FALSE(torn);
}

}  // namespace zabd::recipes::tests
