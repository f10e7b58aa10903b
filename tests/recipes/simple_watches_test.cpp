// What watches of <zabd/zabd.hpp> report, and on which threads.
#include "tests/recipes/simple_support.hpp"

#include <atomic>
#include <filesystem>
#include <future>
#include <random>
#include <set>

namespace zabd::simple::tests {
namespace {

std::ptrdiff_t count_threads() { return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {}); }

TEST_CASE("simple: a thousand watches share threads, and blocked callbacks hold up no other", "[simple]") {
    constexpr int kWatches = 1000, kBlocked = 20;
    const Site site;
    Client client(site.connection_string());
    const auto grant = Lock(client, "/lock").acquire();
    const auto threads = count_threads();
    Cancellation unblock;
    std::atomic<int> calls = 0;
    std::atomic<bool> lost = false;
    std::vector<Watch> watches;
    watches.push_back(grant.watch([&](GrantState state) { lost = state == GrantState::kLost; }));
    for (int i = 0; i < kWatches; ++i) {
        watches.push_back(client.watch("/node", [&, i](const Event& event) {
            if (event.type != Event::Type::kCreated) return;
            ++calls;
            if (i < kBlocked) unblock.sleep(1h);
        }));
    }
    client.create("/node");
    CHECK(comes_true([&] { return calls == kWatches; }));
    client.remove(grant.path());
    CHECK(comes_true([&] { return lost.load(); }));
    unblock.cancel();
    CHECK(comes_true([&] { return count_threads() <= threads + 2; }));
}

TEST_CASE("simple: a listener hears the state of the connection until it is closed", "[simple]") {
    const Site site;
    std::optional<Client> client(std::in_place, site.connection_string());
    std::atomic state = State::kLost;
    const auto watch = client->watch_state([&](State now) { state = now; });
    CHECK(state == State::kConnected);
    GENERATE(false, true) ? client->close() : client.reset();
    CHECK(comes_true([&] { return state == State::kClosed; }));
}

TEST_CASE("simple: an instance that changes stays in the list", "[simple]") {
    const Site site;
    const Client provider(site.connection_string()), consumer(site.connection_string());
    ServiceRegistry registry(provider, "/services");
    auto announced = registry.announce({"web", "one", "a", 0});
    std::atomic<int> gaps = 0, port_seen = 0;
    const auto watch = ServiceRegistry(consumer, "/services").watch("web", [&](const auto& all) {
        gaps += all.empty();
        if (all.size() == 1) port_seen = all[0].port.value_or(0);
    });
    const std::string how = GENERATE("update", "same id", "new id");
    CAPTURE(how);
    for (int port = 1; port <= 30; ++port) {
        if (how == "update") registry.update(announced, {.port = port});
        if (how != "update") announced = registry.announce({"web", how == "same id" ? "one" : "", "a", port});
        REQUIRE(comes_true([&] { return port_seen == port; }));
    }
    CHECK(gaps == 0);
    CHECK(refusal_of([&] { registry.update(announced, {"web", "other"}); }) == Errc::kBadArguments);
}

TEST_CASE("simple: a disabled instance leaves the list until it is enabled", "[simple]") {
    const Site site;
    const Client client(site.connection_string());
    ServiceRegistry registry(client, "/services");
    auto announced = registry.announce({"web", "one"});
    std::atomic<std::size_t> watched = 0;
    const auto watch = registry.watch("web", [&](const auto& all) { watched = all.size(); });
    for (const bool enabled : {true, false, true}) {
        registry.update(announced, {.enabled = enabled});
        const std::size_t listed = enabled ? 1 : 0;
        CHECK(comes_true([&] { return watched == listed; }));
        CHECK(registry.instances("web").size() == listed);
        CHECK(registry.all_instances("web").at(0).enabled == enabled);
    }
}

TEST_CASE("simple: a list stays ordered when many instances join and leave at once", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    client.ensure_path("/services/web");
    ServiceRegistry registry(client, "/services");
    std::mutex mutex;
    std::vector<std::string> listed;
    std::set<std::string> of_changes, present;
    const auto lists = registry.watch("web", [&](const auto& all) {
        const std::scoped_lock lock(mutex);
        listed.clear();
        for (const auto& instance : all) listed.push_back(instance.id);
    });
    const auto changes = registry.watch_changes("web", [&](const auto& some) {
        const std::scoped_lock lock(mutex);
        for (const auto& [id, instance] : some) instance ? void(of_changes.insert(id)) : void(of_changes.erase(id));
    });
    std::minstd_rand random(3);
    for (int round = 0; round < 30; ++round) {
        Transaction some;
        for (int i = 0; i <= round % 10; ++i) {
            const auto id = std::to_string(random() % 30);
            if (present.erase(id) != 0) {
                some.remove("/services/web/" + id);
            } else {
                some.create("/services/web/" + id, R"({"name":"web","id":")" + id + "\"}");
                present.insert(id);
            }
        }
        client.commit(some);
        REQUIRE(comes_true([&] {
            const std::scoped_lock lock(mutex);
            return of_changes == present && std::ranges::equal(listed, present);
        }));
    }
}

TEST_CASE("simple: a leader changes its identifier and keeps its token", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    Election election(client, "/leader", {"here"});
    auto grant = election.lead();
    Heard heard;
    const auto watch = election.watch([&](const auto& leader) {
        if (leader && leader->token == grant.token()) heard.add(leader->identifier);
    });
    grant.set_identifier("there");
    CHECK(heard.await(2) == std::vector<std::string>{"here", "there"});
    for (const auto& name : client.children("/leader")) CHECK(client.get("/leader/" + name).data == "there");
    client.remove(grant.path());
    CHECK(refusal_of([&] { grant.set_identifier("late"); }) == Errc::kFenced);
}

}  // namespace
}  // namespace zabd::simple::tests
