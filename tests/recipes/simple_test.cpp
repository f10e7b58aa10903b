// <zabd/zabd.hpp>. tests/e2e/test_simple_library.py has what needs the shared library.
#include "tests/recipes/simple_support.hpp"

#include <boost/asio/ip/tcp.hpp>

#include <array>
#include <future>

namespace zabd::simple::tests {
namespace {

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

TEST_CASE("simple: a client that does not wait for its session reports a server that is down", "[simple]") {
    namespace asio = boost::asio;
    asio::io_context idle;
    asio::ip::tcp::acceptor closed(idle, asio::ip::tcp::v4());
    closed.bind({asio::ip::address_v4::loopback(), 0});
    const auto address = "127.0.0.1:" + std::to_string(closed.local_endpoint().port());
    Heard heard;
    const Options options{.operation_timeout = 20ms,
                          .on_background_error = [&](const Error& error) { heard.add(error.what()); },
                          .wait_for_session = false};
    Client client(address, options);
    CHECK(client.state() == State::kSuspended);
    CHECK(heard.await(1).at(0).starts_with("no session with " + address));
    CHECK(refusal_of([&] { client.sync(); }) == Errc::kNotSent);
    CHECK(refusal_of([&] { return Client("db1:99999", options); }) == Errc::kBadArguments);
}

TEST_CASE("simple: the longest time is no time that has passed", "[simple]") {
    const Site site;
    Client client(site.connection_string(), {Millis::max(), Millis::max(), Millis::max()});
    client.create("/lock");  // else the server may remove it once it is empty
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

TEST_CASE("simple: parents are created, and a subtree is deleted", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    CHECK(client.create_with_parents("/a/b/n-", "x", Mode::kEphemeralSequential) == "/a/b/n-0000000000");
    CHECK(refusal_of([&] { client.create_with_parents("/a/b"); }) == Errc::kNodeExists);
    client.create("/a/kept", "", Mode::kPersistent, {{1 | 4 | 16, "world", "anyone"}});
    client.create("/a/kept/c");
    CHECK_THROWS_WITH(client.remove_all("/a"), "remove_all /a/kept/c: no permission; nothing was deleted");
    client.set_acl("/a/kept", {{31, "world", "anyone"}});
    CHECK(refusal_of([&] { client.remove_all("/"); }) == Errc::kBadArguments);
    CHECK(client.remove_all("/a") == 5);
    CHECK(client.remove_all("/a") == 0);
}

TEST_CASE("simple: a cancellation ends every kind of wait, and leaves no node", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    Lock lock(client, "/lock");
    Election election(client, "/leader");
    Semaphore semaphore(client, "/pool", 1);
    Barrier barrier(client, "/barrier");
    DoubleBarrier round(client, "/round", 2);
    client.create("/round");
    Cancellation stop;
    const std::array grants{lock.acquire(stop).value(), election.lead(stop).value(), semaphore.acquire(stop).value()};
    barrier.set();
    CHECK_FALSE(lock.acquire(stop, 1ms));
    const auto begin = [](auto wait) { return std::async(std::launch::async, [wait] { return bool(wait()); }); };
    std::array waits{begin([&] { return lock.acquire(stop, 1h); }),  begin([&] { return election.lead(stop); }),
                     begin([&] { return semaphore.acquire(stop); }), begin([&] { return barrier.wait(stop); }),
                     begin([&] { return round.enter(stop); }),       begin([&] { return stop.sleep(1h); })};
    const auto nodes = [&] {
        return lock.contenders().size() + election.candidates().size() + client.children("/pool/leases").size() +
               client.children("/round").size();
    };
    CHECK(comes_true([&] { return nodes() == 7; }));
    stop.cancel();
    for (auto& wait : waits) CHECK_FALSE(wait.get());
    CHECK(comes_true([&] { return nodes() == 3; }));
    for (const auto& grant : grants) CHECK(grant.held());
    CHECK_FALSE(Lock(client, "/free").acquire(stop));

    DoubleBarrier alone(client, "/alone", 1);
    alone.enter();
    static_cast<void>(alone.leave(stop));
    CHECK(alone.enter(kTimeMax));
}

TEST_CASE("simple: the watch of a grant reports its loss", "[simple]") {
    const Site site;
    std::optional<Client> client(std::in_place, site.connection_string());
    std::optional grant = Lock(*client, "/lock").acquire();
    Heard heard;
    const auto watch = grant->watch([&](GrantState state) {
        if (state == GrantState::kLost) heard.add("lost");
    });
    SECTION("its node is deleted") { client->remove(grant->path()); }
    SECTION("it is destroyed") { grant.reset(); }
    SECTION("its client is destroyed") { client.reset(); }
    CHECK(heard.await(1).size() == 1);
}

TEST_CASE("simple: an observer follows the leaders, and writes nothing", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    Heard heard;
    const auto watch = Election(client, "/leader").watch([&](const std::optional<Leader>& leader) {
        heard.add(leader ? leader->identifier + std::to_string(leader->token) : "none");
    });
    CHECK(heard.await(0).at(0) == "none");
    CHECK_FALSE(client.exists("/leader"));
    auto first = Election(client, "/leader", {"a"}).lead();
    CHECK(heard.await(2).at(1) == "a" + std::to_string(first.token()));
    Election other(client, "/leader", {"b"});
    auto waiting = std::async(std::launch::async, [&] { return other.lead(); });
    CHECK(comes_true([&] { return other.candidates().size() == 2; }));
    first.release();
    auto second = waiting.get();
    CHECK(heard.await(3).at(2) == "b" + std::to_string(second.token()));
    second.release();
    CHECK(heard.await(4).at(3) == "none");
}

TEST_CASE("simple: a watched value begins with the current one", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    client.create("/value", "one");
    Heard heard;
    const auto note = [&](const std::optional<Node>& node) { heard.add(node ? node->data : "none"); };
    CHECK(refusal_of([&] { return client.watch_value("no path", note); }) == Errc::kBadArguments);
    const auto watch = client.watch_value("/value", note);
    CHECK(heard.await(0).at(0) == "one");
    client.remove("/value");
    CHECK(heard.await(2).at(1) == "none");
    client.create("/value", "two");
    CHECK(heard.await(3).at(2) == "two");
}

TEST_CASE("simple: a watched value catches up with a change that an ACL has hidden", "[simple]") {
    const Site site;
    Client writer(site.connection_string());
    writer.create("/value", "one");
    Client reader(site.connection_string(), {.session_timeout = 1s});
    Heard heard;
    const auto watch = reader.watch_value("/value", [&](const auto& node) { heard.add(node->data); });
    writer.set_acl("/value", {{2 | 16, "world", "anyone"}});
    writer.set("/value", "two");
    writer.set_acl("/value", {{31, "world", "anyone"}});
    CHECK(heard.await(2).at(1) == "two");
}

TEST_CASE("simple: an ephemeral node comes back with its latest data", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    EphemeralNode node(client, "/status/db", "starting");
    CHECK(node.present());
    node.set("ready");
    CHECK(refusal_of([&] { node.set(std::string(2 << 20, 'x')); }) == Errc::kRequestTooLarge);
    client.remove(node.path());
    CHECK(comes_true([&] { return client.exists("/status/db").has_value(); }));
    CHECK(client.get("/status/db").data == "ready");
    node.remove();
    CHECK_FALSE(client.exists("/status/db"));
    CHECK(refusal_of([&] { return EphemeralNode(client, "/status"); }) == Errc::kNodeExists);
}

TEST_CASE("simple: an instance is found while it is announced", "[simple]") {
    const Site site;
    ServiceRegistry closed(Client(site.connection_string()), "/services");
    CHECK(refusal_of([&] { return closed.announce({"web"}); }) == Errc::kClosed);
    const Client client(site.connection_string());
    ServiceRegistry registry(client, "/services");
    CHECK(refusal_of([&] { return registry.announce({}); }) == Errc::kBadArguments);
    CHECK(refusal_of([&] { return registry.announce({.name = "web", .payload = "{"}); }) == Errc::kBadArguments);
    Heard heard;
    const auto watch =
        registry.watch("web", [&](const auto& all) { heard.add(all.empty() ? "none" : all[0].address); });
    {
        const auto announced = registry.announce({"web", "", "10.0.0.7", 8080});
        CHECK(registry.services() == std::vector<std::string>{"web"});
        CHECK(registry.instances("web").at(0).port == 8080);
        heard.await(2);
    }
    CHECK(heard.await(3) == std::vector<std::string>{"none", "10.0.0.7", "none"});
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
