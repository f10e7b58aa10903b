#include "server/config/server_list.hpp"

#include "base/host_port.hpp"

namespace zabd::server {

EnsembleLines Ensemble::localized(EnsembleLines lines) const {
    for (auto& [id, server] : lines.servers) {
        if (id != self && !servers.contains(id)) continue;
        const auto& known = id == self ? own() : servers.at(id);
        const bool named = !wire::is_wildcard(server.host);
        const bool knows_name = !wire::is_wildcard(known.host);
        if (id == self ? named && !knows_name : !named && knows_name && !is_loopback(known.host))
            server.take_addresses_of(known);
    }
    return lines;
}

}  // namespace zabd::server
