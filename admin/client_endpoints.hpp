// Where the members of an ensemble take clients, as far as this server's configuration tells.
#pragma once

#include "base/ids.hpp"
#include "server/config/config.hpp"
#include "wire/server_lines.hpp"

#include <cstdint>
#include <map>

namespace zabd::admin {

/// Where clients connect to a member: the address in its line of zoo.cfg, or its host with this server's client port.
[[nodiscard]] wire::Endpoint client_endpoint(const wire::EnsembleServer& member, std::uint16_t own_client_port);

/// Where to ask the other members. Without those whose client port is unknown: their line of zoo.cfg has none, and on
/// their host this server's port belongs to another member.
[[nodiscard]] std::map<ServerId, wire::Endpoint> client_endpoints(const server::Ensemble& ensemble,
                                                                  std::uint16_t own_client_port);

}  // namespace zabd::admin
