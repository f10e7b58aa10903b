// Which clients move to another server when the members change.
//
// Rule      if clients were spread evenly before, they are afterwards, and no more of them move than that needs.
// Source    Shraer, Reed, Malkhi, Junqueira: Dynamic Reconfiguration of Primary/Backup Clusters (2012), section 4.
#pragma once

#include "client/hosts.hpp"

#include <optional>
#include <random>
#include <string_view>
#include <vector>

namespace zabd::client {

/// The servers in the text of /zookeeper/config. Empty: the members are fixed, or the text is invalid. If a line has
/// no port for this client, that of the first server in `given` is taken. But a client without TLS leaves out a server
/// whose line has only a secure port.
[[nodiscard]] std::vector<Host> hosts_in(std::string_view config_text, const std::vector<Host>& given, bool tls);

/// The server to which a client of `current` moves; nullopt: it stays. `after` is not empty.
[[nodiscard]] std::optional<Host> rebalanced(const Host& current, const std::vector<Host>& before,
                                             const std::vector<Host>& after, std::mt19937_64& random);

}  // namespace zabd::client
