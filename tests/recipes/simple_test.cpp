// <zabd/zabd.hpp>. tests/e2e/test_simple_library.py has what needs the shared library.
#include "recipes/simple/zabd.hpp"
#include "tests/recipes/support.hpp"

#include <condition_variable>
#include <future>
#include <mutex>

namespace zabd::simple::tests {
namespace {

using namespace std::chrono_literals;
using recipes::tests::Site;
using waiting::kTimeMax;

template <class Work>
std::optional<Errc> refusal_of(Work work) {
    try {
        (void)work();
    } catch (const Error& error) {
        return error.code();
    }
    return std::nullopt;
}

class Heard {
public:
    void add(const std::string& text) {
        const std::scoped_lock lock(mutex_);
        texts_.push_back(text);
        changed_.notify_all();
    }
    std::vector<std::string> await(std::size_t count) {
        std::unique_lock lock(mutex_);
        changed_.wait_for(lock, kTimeMax, [&] { return texts_.size() >= count; });
        return texts_;
    }

private:
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<std::string> texts_;
};

TEST_CASE("simple: nodes are written and read, and a refusal has its code and names the path", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    client.ensure_path("/a/b");
    CHECK(client.create("/a/n-", "one", Mode::kEphemeralSequential) == "/a/n-0000000001");
    CHECK(client.set("/a/b", "two", 0).version == 1);
    const auto node = client.get("/a/n-0000000001");
    CHECK(node.data == "one");
    CHECK(node.stat.ephemeral_owner == client.session_id());
    CHECK(client.children("/a").size() == 2);
    CHECK_FALSE(client.exists("/none"));
    CHECK_THROWS_WITH(client.get("/none"), "get /none: no such node");
    CHECK(refusal_of([&] { client.remove("/a/b", 0); }) == Errc::kBadVersion);
    CHECK(refusal_of([&] { client.create("no path"); }) == Errc::kBadArguments);

    CHECK(refusal_of([&] { client.commit(Transaction().create("/c").check("/a/b", 7)); }) == Errc::kBadVersion);
    CHECK(client.commit(Transaction().create("/c").set("/c", "x").remove("/a/b")) ==
          std::vector<std::string>{"/c", "", ""});

    client.add_auth("digest", "ann:secret");
    client.create("/own", "", Mode::kPersistent, {{31, "auth", ""}});
    CHECK(client.get_acl("/own").at(0).scheme == "digest");
    Client other(site.connection_string());
    other.sync();
    CHECK(refusal_of([&] { other.get("/own"); }) == Errc::kNoAuth);
    client.set_acl("/own", {{1, "world", "anyone"}});
    other.sync();
    CHECK(other.get("/own").stat.aversion == 1);
}

TEST_CASE("simple: a mistake in the settings is reported without waiting", "[simple]") {
    const Site site;
    Options options{.operation_timeout = 1h};
    SECTION("a missing authority") { options.tls = Tls{.ca = "/none.pem"}; }
    SECTION("no user") { options.sasl.emplace(); }
    CHECK(refusal_of([&] { return Client(site.connection_string(), options); }) == Errc::kBadArguments);
}

TEST_CASE("simple: the longest time is no time that has passed", "[simple]") {
    const Site site;
    Client client(site.connection_string(), {Millis::max(), Millis::max(), Millis::max()});
    client.create("/lock");  // else it is a container, which the server may remove once it is empty
    Lock(client, "/lock").acquire(Millis::max()).value().release();
    CHECK(client.children("/lock").empty());
}

TEST_CASE("simple: a callback may use the client, and end its own watch", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    Heard heard;
    std::optional<Watch> watch;
    watch = client.watch(
        "/top",
        [&](const Event& event) {
            if (event.type == Event::Type::kCreated) heard.add(event.path + "=" + client.get(event.path).data);
            if (event.type != Event::Type::kDeleted) return;
            watch.reset();
            heard.add("ended");
        },
        true);
    client.create("/top", "1");
    client.create("/top/below", "2");
    CHECK(heard.await(2) == std::vector<std::string>{"/top=1", "/top/below=2"});
    client.commit(Transaction().remove("/top/below").remove("/top"));
    CHECK(heard.await(3) == std::vector<std::string>{"/top=1", "/top/below=2", "ended"});
}

TEST_CASE("simple: a lock excludes, and a write with a lost grant is fenced off", "[simple]") {
    const Site site;
    Client one(site.connection_string());
    Client two(site.connection_string());
    one.create("/data");
    Lock lock(two, "/lock", {.identifier = "two"});
    auto first = Lock(one, "/lock", {.identifier = "one"}).acquire();
    CHECK_FALSE(lock.try_acquire());
    CHECK_FALSE(lock.acquire(20ms));
    CHECK(lock.contenders().at(0) == "one");
    CHECK(one.set(first, "/data", "one").version == 1);
    two.remove(first.path());
    auto second = lock.acquire(Millis::max()).value();
    CHECK(second.token() > first.token());
    CHECK(refusal_of([&] { one.commit(first, Transaction().set("/data", "late")); }) == Errc::kFenced);
    CHECK(first.changed(GrantState::kHeld, kTimeMax) == GrantState::kLost);
    CHECK(two.get("/data").data == "one");
    CHECK_THROWS_WITH(two.commit(second, Transaction().check("/data").remove("/none")),
                      "write under " + second.path() + ", operation 2 of 2: no such node");
    second.release();
    CHECK_FALSE(second.held());
}

TEST_CASE("simple: readers share, leases are counted, and the next candidate leads", "[simple]") {
    const Site site;
    const Client client(site.connection_string());
    ReadWriteLock table(client, "/table");
    const auto reader = table.read().acquire();
    CHECK(table.read().try_acquire());
    CHECK_FALSE(table.write().try_acquire());

    Semaphore two(client, "/two", 2);
    auto leases = std::pair(two.acquire(), two.acquire());
    CHECK_FALSE(two.acquire(20ms));
    leases.first.release();
    CHECK(two.acquire(kTimeMax));
    CHECK(refusal_of([&] { return Semaphore(client, "/none", 0); }) == Errc::kBadArguments);

    auto leader = Election(client, "/leader", {.identifier = "first"}).lead();
    Election second(client, "/leader", {.identifier = "second"});
    CHECK_FALSE(second.lead(20ms));
    CHECK(second.candidates().at(0) == "first");
    leader.release();
    CHECK(second.lead(kTimeMax));
}

TEST_CASE("simple: barriers hold and open", "[simple]") {
    const Site site;
    const Client client(site.connection_string());
    Barrier barrier(client, "/barrier");
    CHECK(barrier.set());
    CHECK_FALSE(barrier.wait(20ms));
    CHECK(barrier.remove());
    barrier.wait();

    DoubleBarrier own(client, "/round", 2);
    CHECK(refusal_of([&] { own.leave(); }) == Errc::kBadArguments);
    CHECK_FALSE(own.enter(20ms));
    auto other = std::async(std::launch::async, [member = DoubleBarrier(client, "/round", 2)]() mutable {
        return member.enter(kTimeMax) && member.leave(kTimeMax);
    });
    CHECK(own.enter(kTimeMax));
    CHECK(refusal_of([&] { own.enter(); }) == Errc::kBadArguments);
    CHECK(own.leave(kTimeMax));
    CHECK(other.get());
}

TEST_CASE("simple: all objects may outlive their client", "[simple]") {
    const Site site;
    const bool closes = GENERATE(false, true);
    std::optional<Client> client(std::in_place, site.connection_string());
    Heard heard;
    const auto watch = client->watch("/none", [&](const Event& event) {
        if (event.state == State::kClosed) heard.add("closed");
    });
    Lock lock(*client, "/lock");
    auto grant = lock.acquire();
    auto waiter = std::async(std::launch::async, [&] { return refusal_of([&] { return lock.acquire(); }); });
    if (closes) {
        client->close();
        CHECK(client->state() == State::kClosed);
        CHECK(heard.await(1).size() == 1);
    }
    client.reset();
    CHECK(waiter.get() == Errc::kClosed);
    CHECK(grant.state() == GrantState::kLost);
    grant.release();
}

}  // namespace
}  // namespace zabd::simple::tests
