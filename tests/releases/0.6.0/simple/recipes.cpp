// <zabd/zabd.hpp> in C++17: the cache, the counter, the queue, and a service that moves.
#include <zabd/zabd.hpp>

#include <future>
#include <iostream>

static_assert(ZABD_VERSION_NUMBER >= 600);

using namespace std::chrono_literals;
using namespace zabd::simple;

namespace {

void check(bool holds, const std::string& what) {
    if (!holds) throw std::logic_error("wrong: " + what);
    std::cout << what << '\n';
}

void cached_tree(Client& client) {
    client.create_with_parents("/app/db/url", "one");
    TreeCache cache(client, "/app");
    check(cache.fresh() && cache.children("/app").at(0) == "db", "a loaded cache");
    std::promise<void> changed;
    const Watch watch = cache.watch([&](const TreeEvent& event) {
        if (event.type == TreeEvent::Type::kChanged && event.path == "/app/db/url") changed.set_value();
    });
    client.set("/app/db/url", "two");
    changed.get_future().get();
    cache.sync();
    check(cache.find("/app/db/url")->data == "two" && !cache.find("/app/none"), "a cache that follows");
}

void counted(const Client& client) {
    Counter counter(client, "/counter", {Acl{31, "world", "anyone"}});
    check(counter.get() == 0 && counter.add(5) == 5, "a counter");
    check(!counter.compare_and_set(4, 9) && counter.compare_and_set(5, 9) && counter.get() == 9, "compare and set");
}

void queued(const Client& client) {
    Queue queue(client, "/queue");
    queue.put("job");
    check(queue.claim(60s).has_value(), "a claim that is given back");
    auto claim = queue.claim(60s);
    check(claim && claim->messages().at(0) == "job" && claim->done(), "a finished entry");
}

void updated_service(const Client& client) {
    ServiceRegistry registry(client, "/services");
    EphemeralNode announced = registry.announce({"billing", "a", "192.0.2.1", 80});
    registry.update(announced, {"billing", "a", "192.0.2.2", 80});
    check(registry.instances("billing").at(0).address == "192.0.2.2", "an instance that has moved");
}

}  // namespace

int main(int argc, char** argv) {
    Client client(argc > 1 ? argv[1] : "127.0.0.1:2181");
    const Watch state = client.watch_state([](State) {});
    cached_tree(client);
    counted(client);
    queued(client);
    updated_service(client);
}
