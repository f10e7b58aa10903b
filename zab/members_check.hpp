// Whether a server may start with the members of its configuration, given those that its data have recorded.
//
// Rule      Members change in the way in which they were made. Those with a version change only by a reconfig. Those
//           from a file change with the file, unless it leaves out a quorum of them: that quorum could go on
//           committing, and the history would fork.
// Limits    Servers are compared by number, because addresses may change. A file may add any number of voters.
#pragma once

#include "wire/server_lines.hpp"
#include "zab/membership.hpp"

#include <optional>
#include <string_view>

namespace zabd::zab {

/// In Members::stored().
inline constexpr std::string_view kBeforeAnnounced = "\n\n";

struct ConfiguredMembers {
    ServerId self;
    Membership membership;                         // a standalone server is its only voter
    std::optional<wire::EnsembleLines> dynamic{};  // the lines, with reconfiguration
};

enum class MembersConflict {
    kNone,
    kQuorumLeftOut,
    kReconfigIgnored,  // other quorums than a reconfig has made, and reconfiguration is off
    kVersionReused,    // other lines under the recorded version
};

/// The committed part of Members::stored(), with or without a version. No servers: nothing is recorded.
[[nodiscard]] wire::EnsembleLines recorded_members(std::string_view stored);
[[nodiscard]] MembersConflict members_conflict(const wire::EnsembleLines& recorded,
                                               const ConfiguredMembers& configured);

}  // namespace zabd::zab
