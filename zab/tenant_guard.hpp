// Keeps the servers that cannot enforce tenants, ZooKeeper and zabd 0.6.0, away from a history that has any.
//
// Rules     - HardState::has_tenants is on disk before the record that adds a tenant, and before a snapshot with one.
//             It is cleared once this member serves without tenants, and its log has none to come. Earlier releases
//             refuse a data directory with that mark.
//           - To a member with the mark, such a server is as if it were down: its votes are ignored, and it is neither
//             admitted as a learner nor followed. That is safe for ZAB, whatever that server's log has.
//           - A quorum has logged a committed tenant. So each later quorum has a member with the mark.
//           - The first tenant is refused unless all members are known to enforce it. That only keeps members from being
//             shut out: the rules above do not rely on it.
// Effects   none.
#pragma once

#include "base/ids.hpp"
#include "zab/events.hpp"
#include "zab/replica.hpp"

#include <map>
#include <string>
#include <string_view>

namespace zabd::zab {

/// These follow a server's name.
inline constexpr std::string_view kCannotEnforceTenants =
    "runs ZooKeeper or zabd 0.6, which cannot enforce tenants. Upgrade it to zabd 0.7 or later, or remove it";
inline constexpr std::string_view kRefusedForTenants =
    "is refused: it runs ZooKeeper or zabd 0.6, which cannot enforce this ensemble's tenants. Upgrade it to zabd 0.7 "
    "or later, or remove all tenants";

/// Remembers which servers have shown on the election port that they cannot enforce tenants.
class TenantGuard {
public:
    /// `replica` outlives this.
    explicit TenantGuard(const Replica& replica) : replica_(replica) {}

    void on(const ReportReceived& received);
    /// False: the message does not count. That is logged once for each server.
    [[nodiscard]] bool admits(const ElectionMessage& message, Outputs& out);

    /// By the server's last frame. False also if it was never heard.
    [[nodiscard]] bool cannot_enforce(ServerId server) const { return unfit_.contains(server); }
    [[nodiscard]] bool refuses(ServerId server) const {
        return replica_.hard_state().has_tenants && cannot_enforce(server);
    }
    /// The voters that are refused, as sentences that each begin with a space.
    [[nodiscard, gnu::cold]] std::string why_blocked() const;

private:
    const Replica& replica_;
    std::map<ServerId, bool> unfit_;  // true: its refusal is logged
};

}  // namespace zabd::zab
