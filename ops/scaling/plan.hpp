// The reconfig requests by which a server is added, removed or replaced without endangering the quorum.
//
// - A new server becomes an observer first, and gets its vote when it has synchronised.
// - In a replacement, the old server leaves in the same request in which the new one gets its vote.
// - Completed steps are omitted, so an interrupted change can be requested again.
//
// Effects   none.
#pragma once

#include "zab/configuration.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::ops::scaling {

struct JoiningServer {
    ServerId id{};
    wire::EnsembleServer server;
};

struct MemberChange {
    std::optional<JoiningServer> add;
    std::optional<ServerId> remove;

    /// `add`: "server.4=zk4:2888:3888;2181", `remove`: "3". "server." is optional in both, and one may be empty.
    /// `tls`: the caller can ask the new server over TLS, so its line needs no plain client port.
    static Result<MemberChange> parse(std::string_view add, std::string_view remove, bool tls = false);
};

struct Step {
    std::string text;  // "make server.4 a participant"
    std::string joining;
    std::string leaving;
    bool needs_joiner = false;  // it must have synchronised before this step
    zab::Configuration after;
    bool lists_all = false;  // the request must list all members, because a joining line would need a client port
};

/// Returns no steps if the membership is already as requested.
Result<std::vector<Step>> plan(const wire::EnsembleLines& members, const MemberChange& change);

struct QuorumCheck {
    bool holds = true;
    std::string line;  // "a quorum now: 2 of 3 participants serve; not server.1"
};
/// Whether the participants that are not `down` form a quorum. A participant without a client port cannot be probed: it
/// counts as serving, the report says so, and the leader's own check decides. `tls`: secure ports can be probed too.
[[nodiscard]] QuorumCheck check_quorum(std::string_view when, const zab::Configuration& members,
                                       const std::set<ServerId>& down, bool tls = false);

}  // namespace zabd::ops::scaling
