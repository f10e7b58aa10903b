#include "admin/client_endpoints.hpp"

#include "base/host_port.hpp"
#include "net/tls/stores.hpp"

#include <cstddef>
#include <string>
#include <utility>

namespace zabd::admin {

wire::Endpoint client_endpoint(const wire::EnsembleServer& member, std::uint16_t own_client_port) {
    return member.for_clients().value_or(wire::Endpoint{member.host, own_client_port});
}

std::map<ServerId, wire::Endpoint> client_endpoints(const config::Ensemble& ensemble, std::uint16_t own_client_port) {
    std::map<ServerId, wire::Endpoint> endpoints;
    std::map<std::pair<std::string, std::uint16_t>, std::size_t> members_at;
    const auto key = [](const wire::Endpoint& at) { return std::pair(canonical_host(at.host), at.port); };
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

std::optional<client::Tls> own_client_tls(const config::Config& config) {
    if (!config.secure_port) return std::nullopt;
    const auto& own = config.client_tls;
    return client::Tls{.ca = own.trust_store.location,
                       .certificate = own.key_store.location,
                       .password = tls::password_of(own.key_store).value_or(""),
                       .ca_password = tls::password_of(own.trust_store).value_or(""),
                       .check_server_name = own.checks_server_host};
}

bool has_local_plain_port(const config::Config& config) {
    return config.secure_port && config.has_plain_port && is_loopback(config.client_address);
}

}  // namespace zabd::admin
