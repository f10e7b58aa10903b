// The learner's side of synchronisation and broadcast: receives the leader's history, first by DIFF, TRUNC or SNAP and
// then record by record.
//
// - We accept nothing before our ACKEPOCH, and nothing from a later epoch than the one that we promised.
// - Nothing received before UPTODATE counts as committed, whatever COMMITs say, because a ZooKeeper leader sends its
//   uncommitted tail with COMMITs. The log and the commit index are the same in every phase; only COMMIT and ALIVE move
//   the index (hazard Z-03).
// - If we have asked for an early UPTODATE, it takes effect only with our ACK of NEWLEADER.
// - A server that is not a member follows without a vote. Under a zabd leader an observer becomes a follower on the
//   same link, by getting proposals. Under a ZooKeeper leader it connects again.
//
// Order     The history, then the current epoch, are durable before the ACK of NEWLEADER. A record is durable before
//           its ACK (hazards Z-01, Z-02).
// Errors    A packet that does not fit our phase or our history fails the link.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/quorum.hpp"
#include "zab/configuration_tracker.hpp"
#include "zab/events.hpp"
#include "zab/hard_state_tracker.hpp"
#include "zab/learner/leader_link.hpp"
#include "zab/learner/promise.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <optional>

namespace zabd::zab {

class ReplicationReceiver {
public:
    enum class Phase : std::uint8_t {
        kWaiting,      // for DIFF, TRUNC or SNAP
        kReceiving,    // a snapshot
        kSyncing,      // receiving records until NEWLEADER
        kFlushing,     // NEWLEADER received; the history is being made durable
        kSavingEpoch,  // saving the current epoch
        kAcked,        // ACK of NEWLEADER sent
        kUpToDate,
    };
    struct Snapshot {
        Zxid zxid{};  // it is complete up to here
        /// It was written while transactions were being applied: consistent only with the records up to NEWLEADER.
        bool fuzzy = false;
        Instant since_uptime{};   // when it began, in Replica::uptime()
        std::uint64_t bytes = 0;  // received
    };

    /// The arguments outlive this.
    ReplicationReceiver(Replica& replica, HardStateTracker& hard_state, ConfigurationTracker& members, LeaderLink& link,
                        Promise& promise)
        : replica_(replica),
          hard_state_(hard_state),
          members_(members),
          link_(link),
          promise_(promise),
          observes_(is_observer()) {}

    /// DIFF, TRUNC or SNAP.
    void handle_sync_start(const wire::QuorumPacket& packet, Outputs& out);
    /// PROPOSAL or INFORM.
    void handle_proposal(const wire::QuorumPacket& packet, Outputs& out);
    void handle_commit(Zxid zxid, Outputs& out);
    /// Commits what the leader's last ALIVE reports as committed. On a slow link that arrives long before the COMMIT,
    /// which is queued after proposals.
    void follow_alive(Outputs& out);
    /// The commit of a reconfig, which names the leader of the new members.
    void handle_activation(const wire::QuorumPacket& packet, Outputs& out);
    /// MEMBERS carries the committed membership, and NEWLEADER the latest that the leader knows.
    [[gnu::cold]] void handle_members(const wire::QuorumPacket& packet, Outputs& out);
    void handle_newleader(const wire::QuorumPacket& packet, Outputs& out);
    void handle_up_to_date(Outputs& out);
    /// Requires the phase kReceiving.
    void on(const SnapshotProgress& progress, Outputs& out);
    /// The log or the hard state made progress.
    void on_storage_progress(Instant now, Outputs& out);

    [[nodiscard]] Phase phase() const { return phase_; }
    [[nodiscard]] bool up_to_date() const { return phase_ == Phase::kUpToDate; }
    /// Everything that was committed when we got UPTODATE has been delivered.
    [[nodiscard]] bool may_serve() const { return up_to_date() && replica_.delivered() >= serve_from_; }
    /// On this link: we get INFORMs, and send no ACKs.
    [[nodiscard]] bool observes() const { return observes_; }
    /// Set from SNAP on. After kReceiving the snapshot has replaced our history.
    [[nodiscard]] const std::optional<Snapshot>& snapshot() const { return snapshot_; }
    /// The server that the leader has named to lead the new members in its place.
    [[nodiscard]] std::optional<ServerId> designated() const { return designated_; }

private:
    [[gnu::cold]] void truncate(Zxid up_to, Outputs& out);
    [[gnu::cold]] void receive_snapshot(const wire::QuorumPacket& packet, Outputs& out);
    void handle_repeated_zxid(const wire::QuorumPacket& packet, Outputs& out);
    void commit(Outputs& out);
    void save_epoch_when_durable(Outputs& out);
    void send_acks(Outputs& out);
    [[nodiscard]] bool is_observer() const;

    Replica& replica_;
    HardStateTracker& hard_state_;
    ConfigurationTracker& members_;
    LeaderLink& link_;
    Promise& promise_;
    Phase phase_ = Phase::kWaiting;
    bool observes_;
    bool up_to_date_waits_ = false;  // for our ACK of NEWLEADER
    std::optional<Snapshot> snapshot_;
    Zxid commit_seen_;  // highest zxid that the leader named as committed
    Zxid acked_;        // up to here the leader expects no ACK, or has got it
    Zxid flush_up_to_;  // last record before NEWLEADER
    Zxid serve_from_;
    std::optional<ServerId> designated_;
};

}  // namespace zabd::zab
