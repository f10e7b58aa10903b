#include "recipes/service_registry.hpp"

#include "client/random_id.hpp"
#include "recipes/paths.hpp"
#include "recipes/waiting.hpp"

#include <algorithm>
#include <chrono>

namespace zabd::recipes {

namespace asio = boost::asio;

ServiceWatch::ServiceWatch(const client::Handle& client, std::string_view base, std::string_view service, Follow follow,
                           const client::AclList& /*ignored*/)
    : group_(client, child_of(base, service), Follow::kData), follow_(follow) {}

asio::awaitable<ServiceInstances> ServiceWatch::next() {
    for (;;) {
        const auto members = co_await group_.next();
        auto instances = enabled_among(members);
        Roster roster{.members = members.size(), .latest_join = group_.latest_join()};
        for (const auto& instance : instances) roster.enabled.push_back(instance.id);
        if (follow_ == Follow::kMembers && roster == last_returned_) continue;
        last_returned_ = std::move(roster);
        co_return instances;
    }
}

ServiceInstances ServiceWatch::enabled_among(const Group::Members& members) {
    auto known = std::exchange(parsed_, {});
    ServiceInstances instances;
    for (const auto& [id, data] : members) {
        auto entry = known.extract(data);
        const auto parsed = entry ? parsed_.insert(std::move(entry)).position
                                  : parsed_.emplace(data, parse_service_instance(data)).first;
        if (const auto& instance = parsed->second; instance && instance->enabled) instances.push_back(*instance);
    }
    return instances;
}

PersistentEphemeral ServiceRegistry::announce(ServiceInstance instance) {
    if (instance.id.empty()) instance.id = client::random_id();
    if (instance.registered_ms == 0) {
        const auto now = std::chrono::system_clock::now().time_since_epoch();
        instance.registered_ms = std::chrono::floor<client::Millis>(now).count();
    }
    const auto path = child_of(child_of(base_, instance.name), instance.id);
    return {client_, path, to_json(instance), Leftover::kWait, acl_, PersistentEphemeral::Content::kServiceInstance};
}

asio::awaitable<void> ServiceRegistry::update(PersistentEphemeral& announced, ServiceInstance instance) {
    const auto former = parse_service_instance(announced.data()).value_or(ServiceInstance());
    if (instance.name.empty()) instance.name = former.name;
    if (instance.id.empty()) instance.id = former.id;
    if (instance.registered_ms == 0) instance.registered_ms = former.registered_ms;
    if (child_of(child_of(base_, instance.name), instance.id) != announced.path())
        throw client::Failure(make_error_code(client::Errc::kBadArguments),
                              "update " + announced.path() + ": it was not announced here with this name and id");
    co_await announced.set_data(to_json(instance));
}

asio::awaitable<std::vector<std::string>> ServiceRegistry::services() {
    auto [error, children] = co_await client_.children(base_, {.linearizable = true}, as_value);
    if (error != client::Errc::kNoNode) throw_if(error, base_);
    std::ranges::sort(children.names);
    co_return std::move(children.names);
}

asio::awaitable<ServiceInstances> ServiceRegistry::instances(std::string service) {
    auto instances = co_await all_instances(std::move(service));
    std::erase_if(instances, [](const ServiceInstance& instance) { return !instance.enabled; });
    co_return instances;
}

asio::awaitable<ServiceInstances> ServiceRegistry::all_instances(std::string service) {
    Group group(client_, child_of(base_, service));
    const auto members = co_await group.members();
    ServiceInstances instances;
    for (const auto& [id, data] : members)
        if (auto instance = parse_service_instance(data)) instances.push_back(*std::move(instance));
    co_return instances;
}

}  // namespace zabd::recipes
