#include "config/server_list.hpp"

#include "base/host_port.hpp"

namespace zabd::config {
namespace {

/// Where all servers share a machine, a wildcard can be dialled as it is.
bool stands_for(const EnsembleServer& wildcard, const EnsembleServer& named) {
    return wire::is_wildcard(wildcard.host) && !wire::is_wildcard(named.host) && !is_loopback(named.host);
}

}  // namespace

EnsembleLines Ensemble::localized(EnsembleLines lines) const {
    for (auto& [id, server] : lines.servers) {
        if (id != self && !servers.contains(id)) continue;
        const auto& known = id == self ? own() : servers.at(id);
        if (id == self ? stands_for(known, server) : stands_for(server, known)) server.take_addresses_of(known);
    }
    return lines;
}

}  // namespace zabd::config
