// One server's part in ZAB, as a voter or an observer: election, discovery, synchronisation, broadcast.
//
// - Packets that must wait for the disk are held back in here. The shell only executes outputs in order.
// - A standalone server leads as soon as the evidence allows it (evidence.hpp), on the same code path: its own disk is
//   the quorum. It keeps its epoch across restarts and continues to count; shortly before the counter runs out it rolls
//   over to counter 1 of the next epoch.
//
// Source    Junqueira, Reed, Serafini: Zab (DSN 2011), in the form of ZooKeeper 3.5 and later: docs/internals/zab.md.
// Effects   none. Events come in through step(); work to be done goes out through `out`, in order (events.hpp).
// Errors    none returned. An invalid or unexpected packet closes the peer's link; a broken invariant aborts.
// Time      An argument of every step; only differences count.
// Invariant delivered <= committed. Only a learner that serves delivers what is not durable in its own log. Nothing
//           received before UPTODATE counts as committed.
#pragma once

#include "base/time.hpp"
#include "zab/configuration_tracker.hpp"
#include "zab/events.hpp"
#include "zab/history.hpp"
#include "zab/lag.hpp"
#include "zab/learner_status.hpp"
#include "zab/options.hpp"
#include "zab/peer_reports.hpp"
#include "zab/round_trips.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace zabd::zab {

class QuorumPeer {
public:
    QuorumPeer(const Options& options, const Recovered& recovered);
    ~QuorumPeer();

    /// Appends to `out`.
    void step(Instant now, const Input& input, std::vector<Output>& out);

    /// Leader: Submit is allowed now. It is not during a reconfiguration, an epoch rollover or a leadership transfer.
    [[nodiscard]] bool accepts() const;
    /// Leader: the zxid of the next Submit.
    [[nodiscard]] Zxid next_zxid() const;

    [[nodiscard]] Role role() const;
    [[nodiscard]] bool serving() const;
    /// Empty while we serve.
    [[nodiscard]] std::string why_not_serving() const;
    /// We have no role, and only lack a leader. why_not_serving() then says what the election waits for.
    [[nodiscard]] bool awaits_election() const;
    /// We keep our data, but take part in no election.
    [[nodiscard]] bool stands_aside() const;
    /// See DiskFull.
    [[nodiscard]] bool disk_full() const;
    /// We do not serve, and our tree is not merely stale, so nobody may read it: we have lost our data, have another
    /// history than the one that counts, or are no member.
    [[nodiscard]] bool withholds_data() const;
    /// We lead, and have heard a quorum within the last tick.
    [[nodiscard]] bool hears_quorum() const;
    /// We keep our role, but miss our leader or our quorum.
    [[nodiscard]] bool partitioned() const;
    /// Voters that do not answer on the election port, while we serve.
    [[nodiscard]] std::set<ServerId> unheard() const;
    /// See Succession.
    [[nodiscard]] std::optional<ServerId> serves_replaced_history() const;
    /// See UnreachableWinners.
    [[nodiscard]] bool could_not_lead(ServerId server) const;
    /// See Replica::uptime().
    [[nodiscard]] Instant uptime() const;
    /// This server's replication lag.
    [[nodiscard]] const Lag& lag() const;
    /// We have lagged by half of sync_limit, and have not served with less since. Clients should not wait for us.
    [[nodiscard]] bool lagging() const;
    /// Learner: our leader expects touched sessions through ReportTouches, and not in the answers to its PINGs.
    [[nodiscard]] bool reports_touches() const;
    /// The latest time at which we are known to have served in the ensemble's newest epoch, and to have been heard by
    /// its leader (heartbeats.hpp). With ZooKeeper, which does not echo our clock, it is an estimate. Initially it is the start
    /// time.
    [[nodiscard]] Instant confirmed_at() const;
    /// The epochs up to our current one whose leaders have recorded attachments.
    [[nodiscard]] const wire::RecordedEpochs& recorded() const;
    /// The leader we follow, or ourselves; nullopt while looking.
    [[nodiscard]] std::optional<ServerId> leader() const;
    [[nodiscard]] const HardState& hard_state() const;
    [[nodiscard]] const History& history() const;
    [[nodiscard]] const ConfigurationTracker& members() const;
    [[nodiscard]] const PeerReports& peer_reports() const;
    [[nodiscard]] const RoundTrips& round_trips() const;
    /// Leader: why this membership would have no working quorum now, or "".
    [[nodiscard]] std::string why_cannot_reconfigure(const Membership& next) const;
    /// Leader: a learner that does not support reconfiguration.
    [[nodiscard]] std::optional<ServerId> learner_with_fixed_members() const;
    /// Why there can be no tenants, with the remedy. Empty: every member and learner enforces them. `strict`: also a
    /// member of which nothing is known is a reason.
    [[nodiscard]] std::string why_no_tenants(bool strict) const;
    /// We are a learner, and our leader has not said that it enforces tenants.
    [[nodiscard]] bool leader_ignores_tenants() const;
    /// See TenantGuard.
    [[nodiscard]] bool refuses_for_tenants(ServerId server) const;
    /// We lead, and keep this server waiting: see kHasReplacedData.
    [[nodiscard]] bool refuses_for_replaced_data(ServerId server) const;
    [[nodiscard]] Zxid zxid_proposed() const;  // last one in our log, durable or not
    [[nodiscard]] Zxid zxid_durable() const;
    [[nodiscard]] Zxid zxid_committed() const;
    [[nodiscard]] std::size_t in_flight() const;  // records proposed and not yet delivered
    /// Leader: learners that are up to date, voters and observers apart.
    [[nodiscard]] std::size_t synced_voters() const;
    [[nodiscard]] std::size_t synced_observers() const;
    /// Leader: all learners that may get our data, in order of their links.
    [[nodiscard]] std::vector<LearnerStatus> learners() const;
    /// Leader: there is a follower that could lead after StepDown.
    [[nodiscard]] bool can_step_down() const;
    /// Why RotateKey would be ignored; empty: it would not.
    [[nodiscard]] std::string why_cannot_rotate_key() const;
    /// The log must keep the records after this one: a learner still needs them.
    [[nodiscard]] Zxid log_needed() const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace zabd::zab
