// Decides whether this member may keep using its data, from the reports of its peers (peer_reports.hpp).
//
// - Whatever a member has reported is committed and on its disk. If it starts with less than a peer remembers, its data
//   directory was rolled back and may have lost acknowledged writes (hazard Z-15). A report precedes its notification,
//   so the member finds out before it counts that peer's vote.
// - Corrupt files or a diverged tree are repaired if is_repair_due() (repair.hpp).
// - DistrustData comes once at most. From then on the member takes part in no election.
//
// Effects   none. Time is an argument.
#pragma once

#include "zab/events.hpp"
#include "zab/peer_reports.hpp"
#include "zab/replica.hpp"

#include <optional>
#include <set>

namespace zabd::zab {

class ConsistencyCheck {
public:
    /// `replica` outlives this.
    explicit ConsistencyCheck(const Replica& replica)
        : replica_(replica),
          reports_(replica.options().self, replica.hard_state().member_support,
                   replica.options().enforces_tenants ? Support::kTenants : Support::kKeeper) {}

    /// The log is recovered.
    void start();
    void on(const ReportReceived& received, Outputs& out);
    void on_leaders_report(const wire::MemberReport& report) { reports_.on_leaders_report(report); }
    /// Another kind of server may be at the end of the next link.
    void on(const ElectionLink& link) { reporting_.erase(link.peer); }
    /// Compares the reports of this interval, and sends ours to the members that send theirs.
    void on(Instant now, const LocalDigests& own, bool serving, Outputs& out);

    [[nodiscard]] bool distrusts() const { return distrusts_; }
    [[nodiscard]] const PeerReports& peer_reports() const { return reports_; }

private:
    [[nodiscard]] PeerReports::Own local_state(const LocalDigests& own) const;
    void distrust(DistrustData verdict, Outputs& out);

    const Replica& replica_;
    PeerReports reports_;
    struct AtStart {
        HardState state;
        Zxid last;
    };
    std::optional<AtStart> start_;  // if this member had a history, until it has served
    std::set<ServerId> reporting_;
    bool distrusts_ = false;
};

}  // namespace zabd::zab
