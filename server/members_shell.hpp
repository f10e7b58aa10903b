// Carries out a change of the members: in the configuration, the links and ZooKeeper's files.
//
// Threads   the io thread only. Other threads must not read the members or the client port of the configuration.
#pragma once

#include "server/members_export.hpp"
#include "server/peer_shell.hpp"
#include "zab/members.hpp"

#include <optional>
#include <set>

namespace zabd::server {

class MembersShell {
public:
    /// The configuration must outlive the object.
    explicit MembersShell(Config& config);

    /// Returns whether the committed members have another version than at the last call.
    bool follow(const zab::Members& members, PeerShell& peers);

private:
    Config& config_;
    std::optional<MembersExport> export_;  // has a thread, which servers with fixed members do not need
    std::optional<Zxid> version_;
    std::set<ServerId> voters_of_file_;  // until they were compared; empty: it is a dynamic file, with a version
};

}  // namespace zabd::server
