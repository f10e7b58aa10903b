// The self-renewing ephemeral node, and the service registry on top of it.
#include "recipes/service_registry.hpp"
#include "recipes/simple/watch.hpp"

#include <algorithm>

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

ServiceInstance outer_instance(recipes::ServiceInstance one) {
    return {std::move(one.name),    std::move(one.id), std::move(one.address), one.port, one.ssl_port,
            std::move(one.payload), one.enabled};
}

std::vector<ServiceInstance> outer_instances(recipes::ServiceInstances inner) {
    std::vector<ServiceInstance> instances;
    instances.reserve(inner.size());
    for (auto& one : inner) instances.push_back(outer_instance(std::move(one)));
    return instances;
}

/// The source of a watch.
struct ServiceChanges {
    boost::asio::awaitable<std::vector<ServiceChange>> next() {
        auto inner = co_await watch.next_changes();
        std::vector<ServiceChange> changes;
        for (auto& [id, instance] : inner) {
            changes.push_back({std::move(id)});
            if (instance) changes.back().instance = outer_instance(*std::move(instance));
        }
        co_return changes;
    }

    recipes::ServiceWatch watch;
};

/// The list of a watch, edited in place. However many changes come at once, an instance moves at most twice.
class InstanceList {
public:
    /// `changes` are ordered by id.
    const std::vector<ServiceInstance>& apply(const std::vector<ServiceChange>& changes) {
        std::vector<std::size_t> gone;
        std::vector<const ServiceChange*> added;
        for (const auto& change : changes) {
            const auto place = place_of(change.id, ids_.size());
            if (place == ids_.size() || *ids_[place] != change.id) {
                if (change.instance) added.push_back(&change);
            } else if (change.instance) {
                instances_[place] = *change.instance;
            } else {
                gone.push_back(place);
            }
        }
        remove(gone);
        insert(added);
        return instances_;
    }

private:
    /// Among the first `count`.
    [[nodiscard]] std::size_t place_of(const std::string& id, std::size_t count) const {
        const auto* first = ids_.data();
        const auto* found = std::partition_point(first, first + count, [&](const auto& own) { return *own < id; });
        return static_cast<std::size_t>(found - first);
    }
    void move(std::size_t from, std::size_t to) {
        ids_[to] = std::move(ids_[from]);
        instances_[to] = std::move(instances_[from]);
    }
    void resize(std::size_t size) {
        ids_.resize(size);
        instances_.resize(size);
    }
    void remove(const std::vector<std::size_t>& places) {
        for (std::size_t count = 1; count <= places.size(); ++count) {
            const auto end = count < places.size() ? places[count] : ids_.size();
            for (auto from = places[count - 1] + 1; from < end; ++from) move(from, from - count);
        }
        resize(ids_.size() - places.size());
    }
    void insert(const std::vector<const ServiceChange*>& added) {
        auto unmoved = ids_.size();
        resize(unmoved + added.size());
        for (auto count = added.size(); count > 0; --count) {
            const auto& [id, instance] = *added[count - 1];
            for (const auto place = place_of(id, unmoved); unmoved > place; --unmoved)
                move(unmoved - 1, unmoved - 1 + count);
            ids_[unmoved + count - 1] = std::make_unique<std::string>(id);
            instances_[unmoved + count - 1] = *instance;
        }
    }

    std::vector<std::unique_ptr<std::string>> ids_;  // the names of their nodes; a pointer is cheaper to move
    std::vector<ServiceInstance> instances_;
};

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
    return watch_changes(service, [list = std::make_shared<InstanceList>(), callback = std::move(callback)](
                                      const std::vector<ServiceChange>& changes) { callback(list->apply(changes)); });
}

Watch ServiceRegistry::watch_changes(const std::string& service,
                                     std::function<void(const std::vector<ServiceChange>&)> callback) {
    require_callback(callback, service);
    ServiceChanges changes{impl_->call(&recipes::ServiceRegistry::watch, node_name(service), recipes::Follow::kData)};
    return start_with_current(impl_->origin(), service,
                              delivery_of(impl_->origin(), std::move(changes), std::move(callback)));
}

}  // namespace zabd::simple
