// The self-renewing ephemeral node, and the service registry on top of it.
#include "recipes/service_registry.hpp"
#include "recipes/simple/watch.hpp"

namespace zabd::simple {
namespace {

using recipes::PersistentEphemeral;

std::string node_name(const std::string& name) {
    if (name.empty() || name.contains('/'))
        throw Error(Errc::kBadArguments,
                    "'" + name + "' cannot name a service or an instance: it is empty or has a slash");
    return name;
}

recipes::ServiceInstance inner_instance(const ServiceInstance& outer) {
    recipes::ServiceInstance instance{outer.name,     outer.id.empty() ? outer.id : node_name(outer.id),
                                      outer.address,  outer.port,
                                      outer.ssl_port, outer.payload};
    instance.enabled = outer.enabled;
    try {
        static_cast<void>(recipes::to_json(instance));
    } catch (const std::exception& error) {
        throw Error(Errc::kBadArguments, "the instance '" + outer.name + "/" + outer.id +
                                             "': the payload must be JSON, and all text UTF-8: " + error.what());
    }
    return instance;
}

std::vector<ServiceInstance> outer_instances(recipes::ServiceInstances inner) {
    std::vector<ServiceInstance> instances;
    instances.reserve(inner.size());
    for (auto& one : inner)
        instances.push_back({std::move(one.name), std::move(one.id), std::move(one.address), one.port, one.ssl_port,
                             std::move(one.payload), one.enabled});
    return instances;
}

}  // namespace

// --- EphemeralNode ---------------------------------------------------------------------------------------------------

struct EphemeralNode::Impl : Owned<std::unique_ptr<PersistentEphemeral>> {
    /// Waits from the moment at which the recipe is made, so that a refusal is only thrown, and not reported too.
    Impl(const Origin& origin, const std::string& name, const std::function<PersistentEphemeral()>& make)
        : Owned(origin, nullptr) {
        complete("create " + name, [&](std::unique_ptr<PersistentEphemeral>& node) -> boost::asio::awaitable<void> {
            node = std::make_unique<PersistentEphemeral>(make());
            path = node->path();
            co_await node->established();
        });
    }

    std::string path;
};

EphemeralNode::EphemeralNode(const Client& client, std::string path, std::string data, const std::vector<Acl>& acl)
    : impl_(std::make_unique<Impl>(Access::origin(client), path, [&] {
          return PersistentEphemeral(Access::origin(client).handle, std::move(path), std::move(data),
                                     recipes::Leftover::kWait, inner_acl(acl));
      })) {}

EphemeralNode::EphemeralNode(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
EphemeralNode::EphemeralNode(EphemeralNode&&) noexcept = default;
EphemeralNode& EphemeralNode::operator=(EphemeralNode&&) noexcept = default;
EphemeralNode::~EphemeralNode() = default;

const std::string& EphemeralNode::path() const { return impl_->path; }

bool EphemeralNode::present() const {
    const auto& origin = impl_->origin();
    return !origin.thread->gone() && origin.handle.state() == client::State::kConnected && impl_->recipe()->present();
}

void EphemeralNode::set(std::string data) {
    impl_->complete("set " + path(), [&](const auto& node) { return node->set_data(std::move(data)); });
}

void EphemeralNode::guard_data() { impl_->call(&PersistentEphemeral::guard_data); }

void EphemeralNode::remove() {
    unless_closed(true, [this] {
        impl_->complete("remove " + path(), &PersistentEphemeral::close);
        return true;
    });
}

// --- ServiceRegistry -------------------------------------------------------------------------------------------------

struct ServiceRegistry::Impl : Owned<recipes::ServiceRegistry> {
    using Owned::Owned;
};

ServiceRegistry::ServiceRegistry(const Client& client, std::string base, const std::vector<Acl>& acl)
    : impl_(std::make_shared<Impl>(client, std::move(base), inner_acl(acl))) {}

EphemeralNode ServiceRegistry::announce(const ServiceInstance& instance) {
    const auto make = [this, inner = inner_instance(instance)] { return impl_->recipe().announce(inner); };
    return EphemeralNode(
        std::make_unique<EphemeralNode::Impl>(impl_->origin(), "an instance of " + node_name(instance.name), make));
}

void ServiceRegistry::update(EphemeralNode& announced, const ServiceInstance& instance) {
    announced.impl_->complete("update " + announced.path(), [&](const auto& node) {
        return impl_->recipe().update(*node, inner_instance(instance));
    });
}

std::vector<std::string> ServiceRegistry::services() { return impl_->call(&recipes::ServiceRegistry::services); }

std::vector<ServiceInstance> ServiceRegistry::instances(const std::string& service) {
    return outer_instances(impl_->call(&recipes::ServiceRegistry::instances, node_name(service)));
}

std::vector<ServiceInstance> ServiceRegistry::all_instances(const std::string& service) {
    return outer_instances(impl_->call(&recipes::ServiceRegistry::all_instances, node_name(service)));
}

Watch ServiceRegistry::watch(const std::string& service,
                             std::function<void(const std::vector<ServiceInstance>&)> callback) {
    require_callback(callback, service);
    auto lists = impl_->call(&recipes::ServiceRegistry::watch, node_name(service), recipes::Follow::kData);
    auto call = [callback = std::move(callback)](recipes::ServiceInstances list) {
        callback(outer_instances(std::move(list)));
    };
    return start_with_current(impl_->origin(), service,
                              delivery_of(impl_->origin(), std::move(lists), std::move(call)));
}

}  // namespace zabd::simple
