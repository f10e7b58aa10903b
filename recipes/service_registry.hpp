// A registry of services: each instance announces itself as long as it lives, and clients look instances up.
//
//     ServiceRegistry registry(client, "/services");
//     const auto announced = registry.announce({.name = "web", .address = "10.0.0.7", .port = 8080});
//
//     auto watch = registry.watch("web");
//     for (;;) balance_over(co_await watch.next());
//
// Format    <base>/<service>/<id>, ephemeral, with the instance as JSON (service_instance.hpp). Instances of Curator's
//           service discovery may use the same base.
// Rules     An announced instance is a member of its service's group (group_membership.hpp): it is present as long as
//           the client has a session. Nodes that are not service instances are ignored.
//           A disabled instance is left out, as by Curator's providers. If somebody else disables an announced instance
//           in its node, it stays disabled through updates and new sessions, until somebody enables it there. If
//           somebody overwrites its name, id, address or ports, they are restored, and Options::on_background_error is
//           told.
// Errors    As for group_membership.hpp.
// Use       All objects may outlive the client; their functions then fail with kClosed.
#pragma once

#include "client/client.hpp"
#include "recipes/group_membership.hpp"
#include "recipes/service_instance.hpp"

#include <boost/asio/awaitable.hpp>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::recipes {

using ServiceInstances = std::vector<ServiceInstance>;  // ordered by id

/// Follows the enabled instances of one service.
class ServiceWatch {
public:
    ServiceWatch(const client::Handle& client, std::string_view base, std::string_view service,
                 Follow follow = Follow::kMembers, const client::AclList& ignored = {});

    /// The first call returns the instances at once. Later calls wait until instances have joined, left, or been
    /// enabled or disabled, or with Follow::kData have changed their data.
    boost::asio::awaitable<ServiceInstances> next();

    struct Change {
        std::string id;                           // the name of its node
        std::optional<ServiceInstance> instance;  // nullopt: it has left, or is disabled
    };
    /// In place of next(), for a caller that keeps its own list: it costs the same in a service of any size. The first
    /// call returns all instances at once. Later calls wait for any change of them. Ordered by id.
    boost::asio::awaitable<std::vector<Change>> next_changes();

private:
    Group group_;
    Follow follow_;
    std::optional<std::map<std::string, ServiceInstance>> enabled_;  // by the name of the node; from the first call on
    std::optional<std::set<std::string>> listed_;                    // the same for next_changes()
};

class ServiceRegistry {
public:
    ServiceRegistry(const client::Handle& client, std::string base, client::AclList acl = {})
        : client_(client), base_(std::move(base)), acl_(std::move(acl)) {}

    /// Announces the instance until the returned object is closed or destroyed; its established() waits until the
    /// instance is present. An empty id is replaced by a random one, and a missing registration time by the current
    /// time. Announcing an id again changes its node in place.
    [[nodiscard]] PersistentEphemeral announce(ServiceInstance instance);
    /// Changes an announced instance in place. Its name and id cannot change, and may be left empty.
    boost::asio::awaitable<void> update(PersistentEphemeral& announced, ServiceInstance instance);

    /// The names of all services, including those without instances.
    boost::asio::awaitable<std::vector<std::string>> services();
    /// The enabled instances.
    boost::asio::awaitable<ServiceInstances> instances(std::string service);
    /// The same with the disabled ones.
    boost::asio::awaitable<ServiceInstances> all_instances(std::string service);
    [[nodiscard]] ServiceWatch watch(std::string_view service, Follow follow = Follow::kMembers) {
        return {client_, base_, service, follow};
    }

private:
    client::Handle client_;
    std::string base_;
    client::AclList acl_;
};

}  // namespace zabd::recipes
