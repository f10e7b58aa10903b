#include "server/admin/client_endpoints.hpp"

#include "base/text.hpp"

#include <cstddef>
#include <string>
#include <utility>

namespace zabd::admin {

wire::Endpoint client_endpoint(const wire::EnsembleServer& member, std::uint16_t own_client_port) {
    return member.for_clients().value_or(wire::Endpoint{member.host, own_client_port});
}

std::map<ServerId, wire::Endpoint> client_endpoints(const server::Ensemble& ensemble, std::uint16_t own_client_port) {
    std::map<ServerId, wire::Endpoint> endpoints;
    std::map<std::pair<std::string, std::uint16_t>, std::size_t> members_at;
    const auto key = [](const wire::Endpoint& at) { return std::pair(lowered(at.host), at.port); };
    for (const auto& [id, server] : ensemble.servers) {
        const auto& at = endpoints[id] = client_endpoint(server, own_client_port);
        ++members_at[key(at)];
    }
    std::erase_if(endpoints, [&](const auto& entry) {
        const auto& [id, at] = entry;
        return id == ensemble.self || (!ensemble.servers.at(id).client && members_at[key(at)] > 1);
    });
    return endpoints;
}

}  // namespace zabd::admin
