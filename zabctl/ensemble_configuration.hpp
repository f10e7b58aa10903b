// The members of an ensemble, from the text of /zookeeper/config: lines such as "server.1=zk1:2888:3888:participant;2181",
// "group.1=1:2:3" and "weight.1=2".
#pragma once

#include "base/ids.hpp"
#include "client/hosts.hpp"
#include "zab/membership.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

struct EnsembleMember {
    std::string host;  // of its quorum address, without brackets
    /// nullopt: its line has no client port. For a wildcard address such as 0.0.0.0, the host of its quorum address.
    std::optional<client::Host> client;
    std::string addresses{};  // for other members, as in its line: "zk1:2888:3888"
    bool observer = false;
};

struct EnsembleConfiguration {
    std::map<ServerId, EnsembleMember> members;  // empty: a standalone server
    std::optional<zab::Membership>
        membership;  // nullopt: there are no members, or their groups and weights are invalid
};

[[nodiscard]] EnsembleConfiguration parse_configuration(std::string_view text);

[[nodiscard]] std::vector<client::Host> client_addresses(const EnsembleConfiguration& configuration);

}  // namespace zabd::zabctl
