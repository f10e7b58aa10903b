// A follower or an observer: from dialling its leader until it loses it.
//
// Order     what must be durable before which packet (hazards Z-01, Z-02, Z-17): the accepted epoch before ACKEPOCH;
//           the history, then the current epoch, before the ACK of NEWLEADER; a record before its ACK.
// Commits   nothing received before UPTODATE counts as committed, whatever COMMITs say, because a ZooKeeper leader
//           sends its uncommitted tail with COMMITs. The log and the commit index are the same in every phase; only
//           COMMIT moves the index (hazard Z-03).
// Timeouts  until we ACK NEWLEADER, the leader may be silent for init_limit ticks since the last progress; afterwards
//           for sync_limit ticks. While we load, we send PINGs to a zabd leader to report progress.
// Silence   a zabd leader sends ALIVE ten times a second, and we answer. misses_leader() says when that has stopped. After
//           twice as long we leave, even if the others hear the leader: the link is dead, and a new one may work.
// Disk      we leave if our disk makes no progress for as long as the leader may be silent. A leader cannot see that in
//           an observer.
// Role      a server that is not a member follows without a vote. Under a zabd leader an observer becomes a follower on
//           the same link, by getting proposals. Under a ZooKeeper leader it connects again.
#pragma once

#include "zab/contact.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace zabd::zab {

class Learner {
public:
    struct Standing {
        bool no_history = false;   // our disk may have lost transactions that we acknowledged
        bool forms_new = false;    // our disk is empty, and we elected the leader of a new ensemble
        bool zabd_leader = false;  // by its notifications
    };
    Learner(Replica& replica, ServerId leader, Standing standing);

    void begin(Instant now, Outputs& out);
    void end(Outputs& out);

    void on(Instant now, const LinkOpened& opened, Outputs& out);
    void on(const DialFailed& failed);
    /// The election link to the leader broke: if it has not accepted our quorum link yet, it never will.
    void on_leader_lost();
    void on(const LinkClosed& closed);
    void on(Instant now, const Packet& packet, Outputs& out);
    void on(Instant now, const SnapshotProgress& progress, Outputs& out);
    /// The log or the hard state made progress.
    void on_disk(Instant now, Outputs& out);
    void tick(Instant now, Outputs& out);
    /// Bytes of an unfinished packet came from the leader.
    void on(Instant now, const LinkActive& active);

    /// We have not heard our leader for Options::silence. It may be our own connection that is broken.
    [[nodiscard]] bool misses_leader() const;
    /// A quorum misses it, too.
    void leave_silent_leader();

    /// Why we cannot follow this leader any more; nullopt while we can.
    [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }
    /// Whole sentences.
    [[nodiscard]] std::string why_not_serving(Instant now) const;
    [[nodiscard]] ServerId leader() const { return leader_; }
    /// The server that the leader has named to lead the new members in its place.
    [[nodiscard]] std::optional<ServerId> designated() const { return designated_; }
    [[nodiscard]] Epoch epoch() const { return epoch_; }
    [[nodiscard]] LinkId link() const { return link_; }
    [[nodiscard]] bool dialling() const { return phase_ == Phase::kDialling; }
    /// See Participant::confirmed_at().
    [[nodiscard]] Instant confirmed_at(Instant now) const;
    [[nodiscard]] bool up_to_date() const { return phase_ == Phase::kUpToDate; }
    [[nodiscard]] bool has_leaders_key() const { return secret_.has_value(); }
    /// Everything that was committed when we got UPTODATE has been delivered.
    [[nodiscard]] bool may_serve() const { return up_to_date() && replica_.delivered() >= serve_from_; }

private:
    enum class Phase : std::uint8_t {
        kDialling,
        kInfoSent,     // FOLLOWERINFO or OBSERVERINFO
        kPromising,    // saving the accepted epoch
        kEpochAcked,   // ACKEPOCH sent
        kReceiving,    // a snapshot
        kSyncing,      // receiving records until NEWLEADER
        kFlushing,     // NEWLEADER received; the history is being made durable
        kSavingEpoch,  // saving the current epoch
        kAcked,        // ACK of NEWLEADER sent
        kUpToDate,
    };

    void hear(Instant now);
    void send_alive(Instant now, Outputs& out);
    void check_link();
    void check_disk(Instant now, Millis limit);
    void handle(Instant now, const wire::QuorumPacket& packet, Outputs& out);
    void handle_leader_info(const wire::QuorumPacket& packet, Outputs& out);
    void handle_sync_start(Instant now, const wire::QuorumPacket& packet, Outputs& out);
    void handle_proposal(Instant now, const wire::QuorumPacket& packet, Outputs& out);
    void handle_repeated_zxid(const wire::QuorumPacket& packet, Outputs& out);
    void handle_commit(Zxid zxid, Outputs& out);
    void handle_newleader(const wire::QuorumPacket& packet, Outputs& out);
    void handle_up_to_date(Outputs& out);
    void handle_activation(Instant now, const wire::QuorumPacket& packet, Outputs& out);
    void handle_members(const wire::QuorumPacket& packet, Outputs& out);
    void commit(Outputs& out);
    void send_ack_epoch(Outputs& out);
    void send_acks(Outputs& out);
    void save_fuzzy_until(Zxid until, Outputs& out);
    void save_epoch_when_durable(Outputs& out);
    void send(wire::PacketType type, Zxid zxid, Bytes data, Outputs& out) const;
    void fail(std::string why) { failure_ = std::move(why); }
    /// `what` continues a sentence that begins with the leader's name.
    void fail_leader(const std::string& what) { fail(server_name(leader_) + " " + what); }
    void fail_unexpected(const char* packet) { fail_leader(std::string("sent an unexpected or malformed ") + packet); }
    [[nodiscard]] bool is_observer() const {
        return replica_.members().joint().observers().contains(replica_.options().self);
    }

    Replica& replica_;
    ServerId leader_;
    bool no_history_;
    bool forms_new_;
    bool observes_;  // on this link: we get INFORMs, and send no ACKs
    std::optional<ServerId> designated_;
    Phase phase_ = Phase::kDialling;
    LinkId link_ = LinkId::kNone;
    Epoch epoch_ = 0;
    bool zabd_;                            // the leader is
    wire::RecordedEpochs recorded_;        // as it says
    std::optional<ClusterSecret> secret_;  // the leader's key of session passwords
    bool promise_counts_ = false;          // it is our first one for the leader's epoch
    Lineage lineage_;                      // the leader's
    Zxid commit_seen_;                     // highest zxid that the leader named as committed
    Zxid acked_;                           // up to here the leader expects no ACK, or has got it
    Zxid serve_from_;
    Zxid snapshot_;  // the snapshot is complete up to here
    /// It was written while transactions were being applied: consistent only with the records up to NEWLEADER.
    bool fuzzy_ = false;
    bool installed_ = false;  // it has replaced our history
    Zxid flush_up_to_;        // last record before NEWLEADER
    Instant heard_{};
    Instant heard_lived_{};  // the same in Replica::lived()
    bool alive_ = false;     // the leader sends ALIVE
    Instant alive_sent_{};
    Contact contact_;
    Instant receiving_since_{};         // a snapshot, in Replica::lived()
    Zxid delivered_;                    // at the last tick
    Instant delivered_lived_{};         // when that last rose, or was all that is committed
    std::uint64_t snapshot_bytes_ = 0;  // received
    Instant progress_sent_{};           // the last PING of ours that says that we are still loading
    std::optional<std::string> failure_;
};

}  // namespace zabd::zab
