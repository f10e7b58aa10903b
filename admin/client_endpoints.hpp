// The client addresses of the ensemble's members and the TLS for them, derived from this server's configuration.
#pragma once

#include "base/ids.hpp"
#include "client/options.hpp"
#include "config/config.hpp"
#include "wire/server_lines.hpp"

#include <cstdint>
#include <map>
#include <optional>

namespace zabd::admin {

/// Where clients connect to a member: the address in its line of zoo.cfg, or its host with this server's client port.
[[nodiscard]] wire::Endpoint client_endpoint(const wire::EnsembleServer& member, std::uint16_t own_client_port);

/// Where to probe the other members. Omits a member whose client port is unknown: its line in zoo.cfg has none, and
/// this server's port belongs to another member on that host.
[[nodiscard]] std::map<ServerId, wire::Endpoint> client_endpoints(const config::Ensemble& ensemble,
                                                                  std::uint16_t own_client_port);

/// This server presents its own certificate when it probes the secure ports of other servers.
[[nodiscard]] std::optional<client::Tls> own_client_tls(const config::Config& config);

/// Whether this server has a secure port, and a plain one only for its own machine.
[[nodiscard]] bool has_local_plain_port(const config::Config& config);

}  // namespace zabd::admin
