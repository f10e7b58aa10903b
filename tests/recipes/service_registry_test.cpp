#include "recipes/service_registry.hpp"

#include "tests/recipes/expect.hpp"
#include "tests/recipes/support.hpp"

namespace zabd::recipes::tests {

namespace {

asio::awaitable<void> until_count(ServiceWatch& watch, std::size_t count) {
    for (;;) {
        const auto instances = co_await watch.next();
        if (instances.size() == count) co_return;
    }
}

asio::awaitable<void> set_enabled(Client& client, std::string path, bool enabled) {
    const auto node = co_await client.get(path, {.linearizable = true});
    auto instance = parse_service_instance(node.data).value();
    instance.enabled = enabled;
    co_await client.set(path, to_json(instance));
}

}  // namespace

TEST_CASE("an announced instance is found, and gone when it is closed", "[service_registry]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        auto other = co_await site.connect();
        ServiceRegistry registry(client, "/discovery");
        ServiceRegistry lookup(other, "/discovery");
        co_await expect(lookup.services(), std::vector<std::string>());

        ServiceInstance web{.name = "web", .id = "w1", .address = "10.0.0.1", .port = 80, .payload = R"({"zone":"a"})"};
        web.registered_ms = 1'700'000'000'000;
        auto announced = registry.announce(web);
        co_await announced.established();
        const std::vector<std::string> services{"web"};
        co_await expect(lookup.services(), services);
        const ServiceInstances instances{web};
        co_await expect(lookup.instances("web"), instances);

        web.port = 8080;
        co_await announced.set_data(to_json(web));
        const auto changed = co_await lookup.instances("web");
        CHECK(changed.at(0).port == 8080);
        co_await announced.close();
        co_await expect(lookup.instances("web"), ServiceInstances());
    });
}

TEST_CASE("who follows a service's data learns what its instances change", "[service_registry]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        auto other = co_await site.connect();
        ServiceInstance web{.name = "web", .id = "w1", .address = "10.0.0.1", .port = 80};
        auto announced = ServiceRegistry(client, "/discovery").announce(web);
        co_await announced.established();
        auto watch = ServiceRegistry(other, "/discovery").watch("web", Follow::kData);
        const auto before = co_await watch.next();
        CHECK(before.at(0).port == 80);
        for (const auto port : {std::uint16_t{8080}, std::uint16_t{8081}}) {
            web.port = port;
            co_await announced.set_data(to_json(web));
            const auto after = co_await watch.next();
            CHECK(after.at(0).port == port);
            other.drop_connection();
        }
        co_await announced.close();
        co_await until_count(watch, 0);
    });
}

TEST_CASE("who watches a service learns of its instances", "[service_registry]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        auto other = co_await site.connect();
        ServiceRegistry registry(client, "/discovery");
        auto watch = ServiceRegistry(other, "/discovery").watch("web");
        co_await expect(watch.next(), ServiceInstances());
        const ServiceInstance web{.name = "web", .address = "10.0.0.1"};
        auto one = registry.announce(web);
        auto two = registry.announce(web);  // another id
        co_await until_count(watch, 2);
        other.drop_connection();
        co_await two.close();
        co_await until_count(watch, 1);
        co_await site.expire(client);
        co_await until_count(watch, 1);
        co_await client.create("/discovery/web/stranger", "no JSON");
        co_await until_count(watch, 1);
        co_await one.close();
        co_await until_count(watch, 0);
    });
}

TEST_CASE("a disabled instance is left out of lists and watches", "[service_registry]") {
    const auto follow = GENERATE(Follow::kMembers, Follow::kData);
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        ServiceRegistry registry(client, "/discovery");
        ServiceInstance web{.name = "web", .id = "w1"};
        auto announced = registry.announce(web);
        co_await announced.established();
        auto watch = registry.watch("web", follow);
        for (const bool enabled : {true, false, true}) {
            web.enabled = enabled;
            co_await registry.update(announced, web);
            const auto watched = co_await watch.next();
            CHECK(watched.size() == (enabled ? 1 : 0));
            co_await expect(registry.instances("web"), watched);
            const auto all = co_await registry.all_instances("web");
            CHECK(all.at(0).enabled == enabled);
        }
        co_await announced.close();
    });
}

TEST_CASE("who follows only the members of a service is not woken by other data", "[service_registry]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        ServiceRegistry registry(client, "/discovery");
        ServiceInstance web{.name = "web", .id = "w1", .port = 80};
        auto announced = registry.announce(web);
        co_await announced.established();
        auto watch = registry.watch("web");
        co_await until_count(watch, 1);
        web.port = 81;
        co_await registry.update(announced, web);
        Tasks tasks(co_await asio::this_coro::executor);
        tasks.start([&]() -> asio::awaitable<void> { co_await expect(watch.next(), ServiceInstances()); });
        co_await until_idle(client);
        co_await announced.close();
        co_await tasks.join();
    });
}

TEST_CASE("an instance that an operator has disabled stays so until it is enabled there", "[service_registry]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        auto other = co_await site.connect();
        ServiceRegistry registry(client, "/discovery");
        ServiceInstance web{.name = "web", .id = "w1", .port = 80};
        auto announced = registry.announce(web);
        co_await announced.established();
        co_await set_enabled(other, announced.path(), false);
        web.port = 81;
        co_await registry.update(announced, web);
        SECTION("after an update") {}
        SECTION("after it is announced again") { announced = registry.announce(web); }
        SECTION("after its session has expired") { co_await site.expire(client); }
        co_await announced.established();
        co_await until_size(1, [&] { return registry.all_instances("web"); });
        const auto all = co_await registry.all_instances("web");
        CHECK(all.at(0).port == 81);
        CHECK_FALSE(all.at(0).enabled);

        co_await set_enabled(other, announced.path(), true);
        web.port = 82;
        co_await registry.update(announced, web);
        const auto enabled = co_await registry.instances("web");
        CHECK(enabled.at(0).port == 82);
        co_await announced.close();
    });
}

TEST_CASE("an instance whose node a second copy has overwritten is restored, and says so", "[service_registry]") {
    const Site site;
    std::string reported;
    run([&]() -> asio::awaitable<void> {
        const client::Options options{.on_background_error = [&](const auto& error) { reported = error.what(); }};
        auto client = co_await site.connect(options);
        auto other = co_await site.connect();
        ServiceInstance web{.name = "web", .id = "w1", .address = "10.0.0.1"};
        auto announced = ServiceRegistry(client, "/discovery").announce(web);
        co_await announced.established();
        web.address = "10.0.0.2";
        co_await other.set(announced.path(), to_json(web));
        const auto read = [&] { return other.get(announced.path()); };
        const auto restored = [&](const client::NodeData& node) { return node.data == announced.data(); };
        co_await eventually(read, restored);
        CHECK(reported.starts_with("/discovery/web/w1: another client has overwritten"));
        co_await announced.close();
    });
}

TEST_CASE("the changes of a service name only the instances that differ, and cost no request", "[service_registry]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        auto other = co_await site.connect();
        const bool reads = co_await is_zookeeper(other);
        ServiceRegistry registry(client, "/discovery");
        const ServiceInstance old{.name = "web", .id = "old"};
        const auto stays = registry.announce(old);
        ServiceInstance web{.name = "web", .id = "w1"};
        auto announced = registry.announce(web);
        co_await until_children(client, "/discovery/web", 2);
        co_await client.create("/discovery/web/stranger", "no JSON");
        auto watch = ServiceRegistry(other, "/discovery").watch("web");
        const auto first = co_await watch.next_changes();
        CHECK(first.size() == 2);
        co_await client.remove("/discovery/web/stranger");
        const auto before = other.counters().requests;
        for (web.port = 0; web.port < 40; ++*web.port) {
            web.enabled = *web.port % 2 == 1;
            co_await registry.update(announced, web);
            const auto changes = co_await watch.next_changes();
            REQUIRE(changes.size() == 1);
            CHECK(changes[0].id == "w1");
            CHECK((web.enabled ? changes[0].instance.value().port == web.port : !changes[0].instance));
        }
        if (!reads) CHECK(other.counters().requests - before < 20);  // allows for elections
    });
}

}  // namespace zabd::recipes::tests
