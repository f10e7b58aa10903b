// The host names in a configuration. Numeric addresses are not names.
#pragma once

#include "server/config/config.hpp"

#include <set>
#include <string>
#include <vector>

namespace zabd::server {

/// The names on which this server listens, once for each port.
[[nodiscard]] std::multiset<std::string> listening_names(const Config& config);
/// Those, and the names of all members.
[[nodiscard]] std::set<std::string> all_host_names(const Config& config);
/// A line for each listening name that has resolved to loopback addresses only, as Debian's /etc/hosts makes the
/// machine's own name do. Looks nothing up.
[[nodiscard]] std::vector<std::string> loopback_name_warnings(const Config& config);

}  // namespace zabd::server
