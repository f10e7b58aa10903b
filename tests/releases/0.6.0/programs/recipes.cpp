// Barriers, queues, shared numbers and values, membership, and copies that follow the server.
#include "program.hpp"

#include <zabd/recipes/barrier.hpp>
#include <zabd/recipes/config_watch.hpp>
#include <zabd/recipes/counter.hpp>
#include <zabd/recipes/double_barrier.hpp>
#include <zabd/recipes/group_membership.hpp>
#include <zabd/recipes/persistent_ephemeral.hpp>
#include <zabd/recipes/queue.hpp>
#include <zabd/recipes/service_registry.hpp>
#include <zabd/recipes/shared_value.hpp>
#include <zabd/recipes/tree_cache.hpp>

#include <algorithm>

using namespace zabd::recipes;
using zabd::client::Errc;

namespace {

asio::awaitable<void> barriers(Client& client) {
    Barrier barrier(client, "/barrier");
    const bool set = co_await barrier.set();
    const bool passed = co_await barrier.wait_for(10ms);
    const bool removed = co_await barrier.remove();
    co_await barrier.wait();
    check(set && !passed && removed, "a barrier holds those who wait until it is removed");

    DoubleBarrier alone(client, "/meeting", 1);
    co_await alone.enter();
    const bool inside = alone.inside();
    co_await alone.leave();
    const bool entered = co_await alone.enter_for(10s);
    const bool left = co_await alone.leave_for(10s);
    check(inside && entered && left && !alone.inside(), "a double barrier is entered and left");
}

asio::awaitable<void> queues(Client& client) {
    QueueProducer producer(client, "/queue");
    const Messages first{"1a", "1b"};
    const Messages second{"2"};
    const std::string name = co_await producer.put(first);
    co_await producer.put(second);
    co_await producer.put(second);
    QueueConsumer consumer(client, "/queue");
    const Messages taken = co_await consumer.take();
    const std::optional<Messages> next = co_await consumer.take_for(10s);
    check(!name.empty() && taken == first && next == second, "a queue gives first what came first");

    const QueueOptions options{.form = QueueForm::kPlain, .lock_path = "/claims"};
    QueueConsumer careful(client, "/queue", options);
    QueueClaim claim = co_await careful.claim();
    const std::string entry = claim.entry_path();
    co_await claim.give_back();
    auto again = co_await careful.claim_for(10s);
    check(again && again->entry_path() == entry && again->messages() == second, "a claim is given back, and had again");
    const bool done = co_await again->done();
    const auto none = co_await careful.claim_for(10ms);
    check(done && !none, "until it is done");

    QueueProducer urgent(client, "/urgent");
    co_await urgent.put_with_priority(second, 5);
    co_await urgent.put_with_priority(first, -5);
    const QueueOptions by_priority{.form = QueueForm::kPriority};
    const auto most_urgent = co_await QueueConsumer(client, "/urgent", by_priority).take();
    check(most_urgent == first, "a priority queue gives first what is urgent");

    QueueProducer later(client, "/later");
    co_await later.put_delayed(first, std::chrono::system_clock::now() + 1h);
    co_await later.put_delayed(second, std::chrono::system_clock::now());
    const QueueOptions by_time{.form = QueueForm::kDelay};
    const auto due = co_await QueueConsumer(client, "/later", by_time).take();
    check(due == second, "a delay queue gives what is due");
}

asio::awaitable<void> numbers(Client& client) {
    for (const auto form : {NumberForm::kLong, NumberForm::kInt, NumberForm::kText}) {
        const auto path = "/counter-" + std::to_string(static_cast<int>(form));
        Counter counter(client, path, {.form = form, .initial = 40, .traced = form == NumberForm::kLong});
        const Counter::Change added = co_await counter.add(2);
        const Counter::Change set = co_await counter.set(7);
        const bool refused = !co_await counter.compare_and_set(42, 8);
        const std::int64_t number = co_await counter.get();
        check(added.before == 40 && added.after == 42 && set.before == 42 && set.after == 7 && refused && number == 7,
              "a counter counts");
    }
}

asio::awaitable<void> values(Client& client) {
    const SharedValueOptions options{.seed = "seed", .traced = false};
    SharedValue value(client, "/value", options);
    const VersionedValue seed = co_await value.get();
    const auto changed = co_await value.try_set(seed, "changed");
    const auto late = co_await value.try_set(seed, "late");
    check(seed.data == "seed" && changed && changed->version == seed.version + 1 && !late, "no change is lost");
    co_await value.set("a");
    SharedValue::Next twice = [](const std::string& data) { return data + data; };
    const SharedValue::Change doubled = co_await value.update(std::move(twice));
    check(doubled.before.data == "a" && doubled.after.data == "aa", "a value is updated");
}

asio::awaitable<void> members(Client& client) {
    Group group(client, "/group");
    const Group::Members nobody = co_await group.next();
    PersistentEphemeral me = join_group(client, "/group", "me", "here");
    co_await me.established();
    const auto somebody = co_await group.next();
    check(nobody.empty() && somebody == Group::Members{{"me", "here"}}, "a group knows its members");
    co_await me.set_data("there");
    const auto moved = co_await group.members();
    check(me.present() && !me.failure() && me.path() == "/group/me" && moved.at("me") == "there", "and their data");
    co_await me.close();

    PersistentEphemeral kept(client, "/kept", "data", Leftover::kWait);
    co_await kept.established();
    kept = PersistentEphemeral(client, "/other", {}, Leftover::kReplace);
    co_await kept.established();
    const auto node = co_await client.exists("/other");
    check(node && node->ephemeral_owner != 0, "an ephemeral node is kept present");
    co_await kept.close();
}

asio::awaitable<void> services(Client& client) {
    const ServiceInstance instance{
        .name = "web",
        .id = "one",
        .address = "10.0.0.7",
        .port = 8080,
        .ssl_port = 8443,
        .payload = "{\"zone\":\"a\"}",
        .registered_ms = 1'700'000'000'000,
        .service_type = "DYNAMIC",
        .uri_spec = "null",
    };
    check(parse_service_instance(to_json(instance)) == instance, "an instance is JSON");
    ServiceRegistry registry(client, "/services");
    auto announced = registry.announce(instance);
    co_await announced.established();
    const std::vector<std::string> names = co_await registry.services();
    const ServiceInstances found = co_await registry.instances("web");
    check(names == std::vector<std::string>{"web"} && found == ServiceInstances{instance}, "a service is found");
    ServiceWatch watch = registry.watch("web");
    const auto now = co_await watch.next();
    co_await announced.close();
    const auto then = co_await ServiceWatch(client, "/services", "web").next();
    check(now.size() == 1 && then.empty(), "and watched");
}

asio::awaitable<void> copies(Client& client) {
    ConfigWatch limits(client, "/limits");
    const std::optional<zabd::client::NodeData> none = co_await limits.next();
    co_await client.create("/limits", "100");
    const auto some = co_await limits.next();
    check(!none && some && some->data == "100", "a configuration is followed");

    const TreeCacheOptions options{.nodes_max = 100, .bytes_max = 10'000, .events_max = 100};
    TreeCache cache(client, "/limits", options);
    co_await cache.ready();
    const zabd::client::NodeData* node = cache.find("/limits");
    check(cache.fresh() && cache.size() == 1 && node != nullptr && node->data == "100", "a cache is filled");
    co_await client.create("/limits/a");
    co_await client.set("/limits", "200");
    std::vector<TreeEvent> events;
    while (events.size() < 4) events.push_back(co_await cache.next());
    const auto came = [&](TreeEvent::Type type, const char* path) {
        return std::ranges::count(events, TreeEvent{.type = type, .path = path}) == 1;
    };
    check(came(TreeEvent::Type::kAdded, "/limits") && came(TreeEvent::Type::kFresh, "") &&
              came(TreeEvent::Type::kAdded, "/limits/a") && came(TreeEvent::Type::kChanged, "/limits"),
          "and tells of changes");
    check(cache.children("/limits") == std::vector<std::string>{"a"} && !cache.failure(), "its nodes have children");
    co_await client.remove("/limits/a");
    const auto removed = co_await cache.next();
    check(removed.type == TreeEvent::Type::kRemoved, "and lose them");
    client.drop_connection();
    const auto stale = co_await cache.next();
    check(stale.type == TreeEvent::Type::kStale && stale.type != TreeEvent::Type::kLagged,
          "without a connection it is stale");
    cache.close();
    const auto closed = co_await error_of(cache.next());
    check(closed == Errc::kClosed, "a closed cache has no events");
    cache = TreeCache(client, "/none");
    co_await cache.ready();
    check(cache.size() == 0, "a cache of nothing is empty");
}

asio::awaitable<void> program(std::string servers) {
    auto client = co_await Client::connect(servers);
    co_await barriers(client);
    co_await queues(client);
    co_await numbers(client);
    co_await values(client);
    co_await members(client);
    co_await services(client);
    co_await copies(client);
    co_await client.close();
}

}  // namespace

int main(int argc, char** argv) { return run_program(argc, argv, program); }
