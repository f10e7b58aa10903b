// One server's part in ZAB: election, discovery, synchronisation, broadcast.
//
// Source    Junqueira, Reed, Serafini: Zab (DSN 2011), in the form of ZooKeeper 3.5 and later: docs/zab.md.
// Effects   none. Events come in through step(); work to be done goes out through `out`, in order (events.hpp).
// Disk      packets that must wait for the disk are held back in here. The shell only executes outputs in order.
// Alone     a standalone server leads from the start, on the same code path: its own disk is the quorum. It keeps its
//           epoch across restarts and continues to count; shortly before the counter runs out it rolls over to counter
//           1 of the next epoch.
// Errors    none returned. An invalid or unexpected packet closes the peer's link; a broken invariant aborts.
// Time      an argument of every step; only differences count.
// Invariants delivered <= committed. Only a learner that serves delivers what is not durable in its own log. Nothing
//           received before UPTODATE counts as committed.
#pragma once

#include "base/summary.hpp"
#include "base/time.hpp"
#include "wire/txn_dialect.hpp"
#include "zab/events.hpp"
#include "zab/lag.hpp"
#include "zab/members.hpp"
#include "zab/peer_reports.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace zabd::zab {

/// Highest counter that is used in an epoch. The rest is reserved for transactions that may be in flight.
inline constexpr Counter kCounterMax = 0xffffffff - (Counter{1} << 20);
/// Epochs are signed numbers on the wire. No server accepts this one, as there would be no epoch for the next leader.
inline constexpr Epoch kEpochMax = 0x7fffffff;

/// Continues a sentence that begins with a server's name.
extern const char* const kTooOld;

struct Options {
    ServerId self{1};
    Membership membership{{ServerId{1}}};
    std::string config_text{};      // the membership as peers get it: "server.1=...\nversion=0"
    bool may_form_ensemble = true;  // voters without a history may form a new ensemble
    Millis tick{2000};
    int init_limit = 10;  // ticks without progress that discovery and synchronisation may last
    int sync_limit = 5;   // ticks that a peer may be silent, or a member lag
    /// The heartbeat timeout between zabd servers, which send ten heartbeats a second. It applies to a leader that a
    /// quorum misses, and to a quorum that its leader misses. 0: only sync_limit applies.
    Millis silence{700};
    Counter counter_max = kCounterMax;        // lower in tests
    std::size_t window_bytes_max = 32 << 20;  // of records kept in memory for learners that lag a little
    std::size_t catch_up_bytes = 1 << 20;     // read from the log at once, for learners that lag more
    /// Called when the first ZooKeeper server joins an ensemble that serves: how long to let it wait.
    std::function<Millis()> zookeeper_delay{};
    bool reconfigurable = false;     // the members may change. The first ones are those of `config_text`
    bool standalone_enabled = true;  // false: a single voter is an ensemble, and elects itself
    bool multi_address = false;      // this server accepts lines with several addresses
    wire::ZookeeperDialect zookeeper{};
    std::uint8_t priority = 0;  // of the voters that are up to date, one with the highest shall lead
    bool repairs = true;        // corrupt files, or a tree that differs from the majority's, cause DistrustData
    std::optional<Instant> repaired_at{};  // when that last happened

    bool serves_read_only = false;  // read-only mode needs no role, so a partitioned member should leave its own
    /// Random, and another at each start. 0: this server keeps no timelines, like releases before 0.4.0.
    std::uint64_t timeline_seed = 0;
    std::vector<Branch> archived{};  // at the start: see why_behind_archive()

    /// How long an elected server and its voters wait for a sign of each other. 0: for init_limit.
    [[nodiscard]] Millis election_timeout() const { return silence * 3 / 2; }
    [[nodiscard]] bool standalone() const {
        return standalone_enabled && !reconfigurable && membership.voters() == std::set{self} &&
               membership.observers().empty();
    }
};

/// The state of the disk at start.
struct Recovered {
    Zxid applied{};    // last transaction in the recovered state. Delivery begins after it
    Zxid log_begin{};  // the log has the records after this one
    HardState hard_state;
    std::vector<Zxid> epoch_ends{};  // last zxid of each past epoch, above log_begin and up to `applied`
};

/// A learner of this leader.
struct LearnerStatus {
    ServerId server{};
    bool observes = false;
    bool up_to_date = false;     // synchronised
    Zxid acked{};                // durable in its log. Observers do not report this: last one sent
    bool multi_address = false;  // it accepts lines with several addresses; assumed of ZooKeeper
    Millis lag{0};
    LinkId link{};
    bool checks_lines = false;  // see wire::LearnerInfo
    bool votes = false;
    bool disk_full = false;
    Summary ack_ms{};   // of one proposal at a time, from sending it
    Summary backlog{};  // records that it had not acknowledged then
};

class Participant {
public:
    Participant(const Options& options, const Recovered& recovered);
    ~Participant();

    /// Appends to `out`.
    void step(Instant now, const Input& input, std::vector<Output>& out);

    /// Leader: Submit is allowed now. It is not during a reconfiguration, an epoch rollover or a leadership transfer.
    [[nodiscard]] bool accepts() const;
    /// Leader: the zxid of the next Submit.
    [[nodiscard]] Zxid next_zxid() const;

    [[nodiscard]] Role role() const;
    [[nodiscard]] bool serving() const;
    /// Empty while we serve, and on a standalone server.
    [[nodiscard]] std::string why_not_serving() const;
    /// See DiskFull.
    [[nodiscard]] bool disk_full() const;
    /// We do not serve because the ensemble serves a different history. Our data are not merely stale.
    [[nodiscard]] bool diverged() const;
    /// We lead, and have heard a quorum within the last tick.
    [[nodiscard]] bool hears_quorum() const;
    /// We keep our role, but miss our leader or our quorum.
    [[nodiscard]] bool partitioned() const;
    /// Voters that do not answer on the election port, while we serve.
    [[nodiscard]] std::set<ServerId> unheard() const;
    /// See Replica::uptime().
    [[nodiscard]] Instant uptime() const;
    /// This server's replication lag.
    [[nodiscard]] const Lag& lag() const;
    /// We have lagged by half of sync_limit, and have not served with less since. Clients should not wait for us.
    [[nodiscard]] bool lagging() const;
    /// Learner: our leader expects touched sessions through ReportTouches, and not in the answers to its PINGs.
    [[nodiscard]] bool reports_touches() const;
    /// The latest time at which we are known to have served in the ensemble's newest epoch, and to have been heard by
    /// its leader (heartbeats.hpp). With peers that do not echo our clock it is an estimate. Initially it is the start
    /// time.
    [[nodiscard]] Instant confirmed_at() const;
    /// The epochs up to our current one whose leaders have recorded attachments.
    [[nodiscard]] const wire::RecordedEpochs& recorded() const;
    /// The leader we follow, or ourselves; nullopt while looking.
    [[nodiscard]] std::optional<ServerId> leader() const;
    [[nodiscard]] const HardState& hard_state() const;
    /// As History::next().
    [[nodiscard]] const LogRecord* record_after(Zxid zxid) const;
    [[nodiscard]] const Members& members() const;
    [[nodiscard]] const PeerReports& peer_reports() const;
    /// Leader: why this membership would have no working quorum now, or "".
    [[nodiscard]] std::string why_cannot_reconfigure(const Membership& next) const;
    /// Leader: a learner that does not support reconfiguration.
    [[nodiscard]] std::optional<ServerId> learner_with_fixed_members() const;
    [[nodiscard]] Zxid zxid_proposed() const;  // last one in our log, durable or not
    [[nodiscard]] Zxid zxid_durable() const;
    [[nodiscard]] Zxid zxid_committed() const;
    [[nodiscard]] std::size_t in_flight() const;  // records proposed and not yet delivered
    /// Leader: learners that are up to date, voters and observers apart.
    [[nodiscard]] std::size_t synced_voters() const;
    [[nodiscard]] std::size_t synced_observers() const;
    /// Leader: all learners that have sent FOLLOWERINFO or OBSERVERINFO, in order of their links.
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
