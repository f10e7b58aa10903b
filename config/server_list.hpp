// The ensemble that this server belongs to: its members, their addresses, and the groups and weights of their votes.
#pragma once

#include "base/ids.hpp"
#include "wire/server_lines.hpp"
#include "zab/configuration.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace zabd::config {

using wire::Endpoint;
using wire::EnsembleLines;
using wire::EnsembleServer;

[[nodiscard]] constexpr std::int64_t number_of(ServerId server) { return static_cast<std::int64_t>(server); }

struct Ensemble {
    ServerId self{};
    std::map<ServerId, EnsembleServer> servers;
    zab::Membership membership;
    std::string config_text;
    bool listen_on_all_ips = false;  // for the quorum and election ports
    EnsembleServer own_former{};     // our last line, while this server is not a member

    [[nodiscard]] const EnsembleServer& own() const { return servers.contains(self) ? servers.at(self) : own_former; }
    /// The ensemble's lines as this server uses them. A wildcard address says only where its own server listens,
    /// possibly on other ports than its peers dial. So this server keeps its own wildcard. If a ZooKeeper leader passes
    /// on another server's wildcard, the addresses already known for that server replace it.
    [[nodiscard]] EnsembleLines localized(EnsembleLines lines) const;
};

}  // namespace zabd::config
