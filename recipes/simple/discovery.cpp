// The self-renewing ephemeral node, and the service registry on top of it.
#include "recipes/attempts.hpp"
#include "recipes/service_registry.hpp"
#include "recipes/simple/watch.hpp"
#include "recipes/within.hpp"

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
    recipes::ServiceInstance instance{node_name(outer.name), outer.id.empty() ? outer.id : node_name(outer.id),
                                      outer.address,         outer.port,
                                      outer.ssl_port,        outer.payload};
    try {
        static_cast<void>(recipes::to_json(instance));
    } catch (const std::exception& error) {
        throw Error(Errc::kBadArguments,
                    "announce " + outer.name + ": the payload must be JSON, and all text UTF-8: " + error.what());
    }
    return instance;
}

std::vector<ServiceInstance> outer_instances(const recipes::ServiceInstances& inner) {
    std::vector<ServiceInstance> instances;
    instances.reserve(inner.size());
    for (const auto& one : inner)
        instances.push_back({one.name, one.id, one.address, one.port, one.ssl_port, one.payload});
    return instances;
}

}  // namespace

// --- EphemeralNode ---------------------------------------------------------------------------------------------------

struct EphemeralNode::Impl : Owned<PersistentEphemeral> {
    using Owned::Owned;

    /// The recipe retries without end. So this limits the wait, and lets the work go on.
    void complete(const std::string& operation,
                  const std::function<boost::asio::awaitable<void>(PersistentEphemeral&)>& work) const {
        const auto in_time = [&](PersistentEphemeral& node) -> boost::asio::awaitable<bool> {
            const auto executor = co_await boost::asio::this_coro::executor;
            co_return co_await recipes::within(origin().operation_timeout, recipes::run_shielded(executor, work(node)));
        };
        if (!call(std::ref(in_time)))
            throw Error(Errc::kOperationTimeout, operation + " " + path + ": no server has confirmed it in time");
    }

    std::string path = call([](const PersistentEphemeral& node) { return node.path(); });
};

EphemeralNode::EphemeralNode(const Client& client, std::string path, std::string data, const std::vector<Acl>& acl)
    : EphemeralNode(translated([&] {
          return std::make_unique<Impl>(client, std::move(path), std::move(data), recipes::Leftover::kReplace,
                                        inner_acl(acl));
      })) {}

EphemeralNode::EphemeralNode(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {
    impl_->complete("create", &PersistentEphemeral::established);
}

EphemeralNode::EphemeralNode(EphemeralNode&&) noexcept = default;
EphemeralNode& EphemeralNode::operator=(EphemeralNode&&) noexcept = default;
EphemeralNode::~EphemeralNode() = default;

const std::string& EphemeralNode::path() const { return impl_->path; }

bool EphemeralNode::present() const {
    return unless_closed(false, [this] { return impl_->call(&PersistentEphemeral::present); });
}

void EphemeralNode::set(std::string data) {
    impl_->complete("set", [&](PersistentEphemeral& node) { return node.set_data(std::move(data)); });
}

void EphemeralNode::remove() {
    unless_closed(true, [this] {
        impl_->complete("remove", &PersistentEphemeral::close);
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
    auto node = impl_->call(&recipes::ServiceRegistry::announce, inner_instance(instance));
    return EphemeralNode(std::make_unique<EphemeralNode::Impl>(impl_->origin(), std::move(node)));
}

std::vector<std::string> ServiceRegistry::services() { return impl_->call(&recipes::ServiceRegistry::services); }

std::vector<ServiceInstance> ServiceRegistry::instances(const std::string& service) {
    return outer_instances(impl_->call(&recipes::ServiceRegistry::instances, node_name(service)));
}

Watch ServiceRegistry::watch(const std::string& service,
                             std::function<void(const std::vector<ServiceInstance>&)> callback) {
    require_callback(callback, service);
    auto lists = impl_->call(&recipes::ServiceRegistry::watch, node_name(service), recipes::Follow::kData);
    auto call = [callback = std::move(callback)](const recipes::ServiceInstances& list) {
        callback(outer_instances(list));
    };
    return start_with_current(impl_->origin(), service,
                              delivery_of(impl_->origin(), std::move(lists), std::move(call)));
}

}  // namespace zabd::simple
