// One learner as its leader sees it, from the opening of its link until that closes.
//
// - The phases follow each other in order; only the two of a snapshot may be left out. The caller checks that a packet
//   fits the phase, and drops the learner if it does not. Here the phase is asserted.
// - The learner votes if it is a voter in the old or the new membership, and gets proposals on this link. A follower
//   that loses its vote still gets proposals, but its ACKs do not count.
// - LearnerFeed has the learner's records and ACKs, and LearnerLiveness its heartbeats.
//
// Order     A learner hears of the epoch after our own promise is on disk. It is synchronised after a quorum has
//           promised, and gets UPTODATE after the epoch is established. If it asks, it gets UPTODATE as soon as only
//           its own ACK of NEWLEADER is missing, which saves a round trip.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/quorum.hpp"
#include "zab/events.hpp"
#include "zab/lag.hpp"
#include "zab/leader/leader_epoch.hpp"
#include "zab/leader/learner_feed.hpp"
#include "zab/leader/learner_liveness.hpp"
#include "zab/learner_status.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace zabd::zab {

class LearnerHandler {
public:
    enum class Phase : std::uint8_t {
        kNew,
        kUnlisted,    // sent us FOLLOWERINFO or OBSERVERINFO
        kInfo,        // may get our data
        kPromised,    // was sent LEADERINFO
        kWaiting,     // sent us ACKEPOCH; a quorum has not yet
        kOpening,     // a snapshot for it is being opened
        kStreaming,   // the snapshot is being sent
        kCatchingUp,  // is being sent the records after its history or snapshot
        kNewLeader,   // was sent NEWLEADER
        kAcked,       // ACKed NEWLEADER
        kUpToDate,    // ACKed NEWLEADER, and was sent UPTODATE
    };

    /// `replica` and `epoch` outlive this.
    LearnerHandler(const Replica& replica, const LeaderEpoch& epoch, Instant now, const LinkOpened& opened);

    // From one phase to the next. `confirmed_at`: when a quorum last confirmed us.
    /// `info` names a server other than ourselves.
    void introduce(const wire::LearnerInfo& info, Epoch accepted, bool observes);
    void admit();
    void send_leader_info(Instant now, Instant confirmed_at, Outputs& out);
    /// The learner's ACKEPOCH says that its log ends at `last`. See promised_before().
    void acknowledge_epoch(Zxid last, bool promised_before);
    /// Sends DIFF or TRUNC, or asks for a snapshot. `unreadable_after`: up to there, the log has failed to give
    /// records.
    [[gnu::cold]] void begin_sync(Instant now, std::optional<Zxid> unreadable_after, Outputs& out);
    void on(Instant now, const SnapshotOpened& opened, Outputs& out);
    void on(Instant now, const SnapshotStreamed& streamed, Outputs& out);
    void acknowledge_newleader();
    /// Sends UPTODATE, and then the COMMITs that had to wait for it.
    void finish_sync(Instant now, Instant confirmed_at, Outputs& out);

    /// Does nothing unless the learner has asked for it, and it is due. The phase stays.
    void send_early_up_to_date(Instant now, Instant confirmed_at, Outputs& out);
    /// The learner has an early UPTODATE, so it may serve although it is not up_to_date() here.
    [[nodiscard]] bool ahead_of_us() const { return up_to_date_sent_ && !up_to_date(); }

    // In any phase from kCatchingUp on.
    /// Sends the records after the cursor, and NEWLEADER when the learner has caught up. Does nothing before
    /// kCatchingUp.
    void send_records(Instant now, Outputs& out);
    void send_commits(Outputs& out) { feed_.send_commits(out); }
    /// Handles the answer to ReadLog. False: the log no longer has the records that the learner needs.
    [[nodiscard]] bool on(Instant now, const LogRead& read, Outputs& out);
    /// False: the learner was not sent this record.
    [[nodiscard]] bool acknowledge(Zxid zxid) { return feed_.acknowledge(zxid); }
    /// Call it after acknowledge().
    void measure_ack(Instant now);
    void ping(Outputs& out);

    /// A learner that is dismissed gets no more records, and is lost when it has had the time to apply the last ones.
    void set_dismissed(Instant now, bool dismissed, Outputs& out);
    void on(Instant now, const LinkDrained& drained, Outputs& out);
    /// Call it when the membership may have changed.
    void update_members();
    void send_alive(Instant now, const QuorumContact& quorum, Outputs& out);
    /// Processes the ALIVEs that liveness() has received, and passes their reports on to the core.
    void process_heartbeats(Instant now, Outputs& out);
    /// Call it at every tick.
    void measure_lag();
    /// A second LEADERINFO carries the rotated key.
    void send_key(Outputs& out) const;

    [[nodiscard]] LinkId link() const { return link_; }
    [[nodiscard]] Phase phase() const { return phase_; }
    [[nodiscard]] bool up_to_date() const { return phase_ == Phase::kUpToDate; }
    /// From the learner's own reports, and from kUpToDate on also from its ACKs.
    [[nodiscard]] const Lag& lag() const { return lag_; }
    /// Valid from kUnlisted on.
    [[nodiscard]] ServerId server() const { return static_cast<ServerId>(info_.server); }
    [[nodiscard]] const wire::LearnerInfo& info() const { return info_; }
    /// The epoch that it had accepted when it connected.
    [[nodiscard]] Epoch accepted() const { return accepted_; }
    /// "server=2", for messages.
    [[nodiscard]] std::string name() const;
    /// See LinkOpened.
    [[nodiscard]] bool exposed() const { return exposed_; }
    [[nodiscard]] bool is_barred_by_tenants() const {
        return phase_ != Phase::kNew && !info_.enforces_tenants && replica_.hard_state().has_tenants;
    }
    /// ZooKeeper names no history, but every epoch of a restored one is above those that it replaces.
    [[nodiscard]] bool has_replaced_data() const {
        return phase_ != Phase::kNew && !info_.zabd && accepted_ != 0 &&
               accepted_ < replica_.hard_state().lineage.first.epoch();
    }
    [[nodiscard]] bool votes() const { return votes_; }
    /// It counts for establishing the epoch, if only as a voter of a former list.
    [[nodiscard]] bool establishes() const {
        return phase() != Phase::kNew && !feed_.observes() && replica_.members().establishing().votes(server());
    }
    /// The learner may have lost an earlier promise, and transactions that it acknowledged.
    [[nodiscard]] bool no_history() const;
    /// The learner had promised our epoch already, perhaps to another leader. Such a promise does not count.
    [[nodiscard]] bool promised_before() const { return promised_before_; }
    [[nodiscard]] LearnerStatus status() const;
    /// Why the leader must drop this learner, or "". This and the next function return the rest of a sentence that
    /// begins with the learner's name.
    [[nodiscard]] std::string why_lost(Instant now) const;
    /// Why the learner would not acknowledge a proposal soon; empty: it would.
    [[nodiscard, gnu::cold]] std::string why_not_ready(Instant now) const;
    [[nodiscard]] const LearnerFeed& feed() const { return feed_; }
    [[nodiscard]] const LearnerLiveness& liveness() const { return liveness_; }
    [[nodiscard]] LearnerLiveness& liveness() { return liveness_; }

private:
    void send(wire::PacketType type, Zxid zxid, Bytes data, Outputs& out) const;

    const Replica& replica_;
    const LeaderEpoch& epoch_;
    LinkId link_;
    bool exposed_;
    Phase phase_ = Phase::kNew;
    wire::LearnerInfo info_;
    Epoch accepted_ = 0;
    std::optional<Instant> dismissed_at_;
    bool votes_ = false;
    bool promised_before_ = false;
    bool up_to_date_sent_ = false;
    Zxid last_;  // of its log. kZxidUnknown: it has none that it may keep
    Lag lag_;
    Zxid finished_;          // the learner's position at the last tick
    Instant finished_at_{};  // when finished_ last advanced or was at the cursor; in Replica::uptime()
    Zxid timed_;             // the proposal whose ACK is being timed; 0: none
    Instant timed_since_{};
    Summary ack_ms_;  // this and the next: see LearnerStatus
    Summary backlog_;
    LearnerFeed feed_;
    LearnerLiveness liveness_;
};

}  // namespace zabd::zab
