#include "zab/members_check.hpp"

#include "zab/configuration.hpp"

#include <set>

namespace zabd::zab {

wire::EnsembleLines recorded_members(std::string_view stored) {
    return wire::readable_server_lines(stored.substr(0, stored.find(kBeforeAnnounced)));
}

MembersConflict members_conflict(const wire::EnsembleLines& recorded, const ConfiguredMembers& configured) {
    using enum MembersConflict;
    const auto former = quorums_of(recorded);
    if (!former) return kNone;
    const auto& [self, membership, dynamic] = configured;
    if (recorded.version != Zxid{}) {
        if (!dynamic) return membership.has_quorums_of(*former) ? kNone : kReconfigIgnored;
        return dynamic->version == recorded.version && *dynamic != recorded ? kVersionReused : kNone;  // the newer win
    }
    // An observer commits nothing, and a single server leaves nobody behind.
    if (!membership.votes(self) || recorded.servers.size() == 1) return kNone;
    std::set<ServerId> left_out;
    for (const auto voter : former->voters())
        if (!membership.may_lead(voter)) left_out.insert(voter);
    return former->has_quorum(left_out) ? kQuorumLeftOut : kNone;
}

}  // namespace zabd::zab
