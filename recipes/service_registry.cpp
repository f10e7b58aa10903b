#include "recipes/service_registry.hpp"

#include "client/random_id.hpp"
#include "recipes/paths.hpp"
#include "recipes/waiting.hpp"

#include <algorithm>
#include <chrono>

namespace zabd::recipes {

namespace asio = boost::asio;

namespace {

std::optional<ServiceInstance> enabled_instance(const std::optional<std::string>& data) {
    auto instance = data ? parse_service_instance(*data) : std::nullopt;
    if (instance && !instance->enabled) instance.reset();
    return instance;
}

}  // namespace

ServiceWatch::ServiceWatch(const client::Handle& client, std::string_view base, std::string_view service, Follow follow,
                           const client::AclList& /*ignored*/)
    : group_(client, child_of(base, service)), follow_(follow) {}

asio::awaitable<ServiceInstances> ServiceWatch::next() {
    for (;;) {
        const auto changes = co_await group_.next_changes();
        bool due = !enabled_ || follow_ == Follow::kData;
        if (!enabled_) enabled_.emplace();
        for (const auto& [id, data, joins] : changes) {
            auto instance = enabled_instance(data);
            const bool was_enabled = enabled_->erase(id) != 0;
            const bool is_enabled = instance.has_value();
            if (is_enabled) enabled_->emplace(id, *std::move(instance));
            due = due || joins || !data || is_enabled != was_enabled;
        }
        if (!due) continue;
        ServiceInstances instances;
        instances.reserve(enabled_->size());
        for (const auto& [id, instance] : *enabled_) instances.push_back(instance);
        co_return instances;
    }
}

asio::awaitable<std::vector<ServiceWatch::Change>> ServiceWatch::next_changes() {
    for (;;) {
        auto of_members = co_await group_.next_changes();
        const bool first = !listed_;
        if (first) listed_.emplace();
        std::vector<Change> changes;
        for (auto& member : of_members) {
            auto instance = enabled_instance(member.data);
            if (instance) listed_->insert(member.id);
            if (instance || listed_->erase(member.id) != 0)
                changes.push_back({std::move(member.id), std::move(instance)});
        }
        if (first || !changes.empty()) co_return changes;
    }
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
