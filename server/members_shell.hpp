// Carries out a change of the members: in the configuration, the links, the client port and ZooKeeper's files.
//
// Threads   the io thread only. Other threads must not read the members or the client port of the configuration.
#pragma once

#include "net/connection.hpp"
#include "server/members_export.hpp"
#include "server/peer_shell.hpp"
#include "zab/members.hpp"

#include <optional>
#include <set>

namespace zabd::server {

class MembersShell {
public:
    /// The references must outlive the object.
    MembersShell(Config& config, RecurringLog& log);

    /// Returns whether the committed members have another version than at the last call.
    bool follow(const zab::Members& members, PeerShell& peers);
    /// The server does not listen where its line says.
    [[nodiscard]] bool client_port_moves() const { return client_port_moves_; }
    /// Call it while client_port_moves(). Connected clients stay.
    void move_client_port(net::ClientServer& server);

private:
    Config& config_;
    RecurringLog& log_;
    std::optional<MembersExport> export_;  // has a thread, which servers with fixed members do not need
    std::optional<Zxid> version_;
    std::set<ServerId> voters_of_file_;  // until they were compared; empty: it is a dynamic file, with a version
    bool client_port_moves_ = false;
};

}  // namespace zabd::server
