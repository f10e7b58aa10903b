// A leader: discovery of the epoch and synchronisation of its learners (leader_sync.cpp), broadcast (leader.cpp),
// changes of the members (leader_members.cpp).
//
// Discovery collects the accepted epochs of a quorum, takes the next epoch and saves it. Then a quorum must promise to
//           follow in it. A learner without a history may have lost an earlier promise, and transactions that it
//           acknowledged: it counts only if all voters are present and none knows that it lost its log.
// Sync      each learner gets the records that it lacks, then NEWLEADER. When a quorum has ACKed that, our history is
//           committed and we begin to serve (hazard Z-26).
// Cursor    for each learner we keep only the last zxid that it was sent. Later records come from the window in memory,
//           or from the log. A congested learner gets only short packets until it has caught up reading (hazard Z-49).
// Counting  a quorum is a set of voters, never a number (hazard Z-27). A learner counts once it has ACKed NEWLEADER.
//           Logs are written in order, so one zxid says how far a learner is durable, and transactions commit in order
//           (hazard Z-28).
// End       failure() is set if we have not heard a quorum for sync_limit ticks, or for Options::silence if they are
//           zabd; or if our disk has made no progress for kDiskPatience although a quorum without us has, else for
//           sync_limit ticks (hazards Z-34, Z-48). After StepDown it is set when everything proposed is delivered and
//           a follower has all of it.
// Full disk we step down by ourselves as soon as a follower is up to date whose disk is not full.
// Priority  the same if a follower with a higher priority has been up to date for a while.
// Members   a reconfig commits with a quorum of the old members and one of the new. Nothing else is proposed until
//           then, so each later transaction belongs to the new members alone (hazard Z-30).
#pragma once

#include "zab/contact.hpp"
#include "zab/leader/slow_commits.hpp"
#include "zab/leader/sync_plan.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace zabd::zab {

class Leader {
public:
    /// `alone`: there are no other members. We lead from the start, in the epoch of our history.
    Leader(Replica& replica, bool alone);

    void begin(Instant now, Outputs& out);
    void end(Outputs& out);

    void on(Instant now, const LinkOpened& opened);
    void on(Instant now, const LinkClosed& closed, Outputs& out);
    void on(Instant now, const LinkActive& active);
    void on(Instant now, const LinkCongested& congested, Outputs& out);
    void on(Instant now, const Packet& packet, Outputs& out);
    void on(Instant now, const SnapshotOpened& opened, Outputs& out);
    void on(Instant now, const SnapshotStreamed& streamed, Outputs& out);
    void on(Instant now, const LogRead& read, Outputs& out);
    void on(Instant now, const Submit& submit, Outputs& out);
    void on(const Confirm& confirm, Outputs& out);
    void on(Instant now, const StepDown& step_down);
    void on(const RenewKey& renew, Outputs& out);
    /// The log or the hard state made progress.
    void on_disk(Instant now, Outputs& out);
    void tick(Instant now, Outputs& out);

    /// Why we cannot lead any more; nullopt while we can.
    [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }
    [[nodiscard]] Epoch epoch() const { return epoch_; }
    [[nodiscard]] bool established() const { return phase_ == Phase::kServing; }
    /// The whole history that we began with has been delivered.
    [[nodiscard]] bool may_serve() const { return established() && replica_.delivered() >= history_initial_; }
    /// Whole sentences.
    [[nodiscard]] std::string why_not_serving(Instant now) const;
    [[nodiscard]] bool accepts() const;
    [[nodiscard]] Zxid next_zxid() const;
    [[nodiscard]] std::size_t synced(bool observers) const;
    [[nodiscard]] std::vector<LearnerStatus> learners() const;
    [[nodiscard]] bool can_step_down() const;
    [[nodiscard]] std::string why_key_stays() const;
    /// After we stepped down: the follower that has our whole history and shall lead next.
    [[nodiscard]] std::optional<ServerId> successor() const { return successor_; }
    /// After a change that has removed us: the server that we named to our learners as their leader.
    [[nodiscard]] std::optional<ServerId> designated() const;
    [[nodiscard]] std::string why_unable(Instant now, const Membership& next) const;
    [[nodiscard]] std::optional<ServerId> learner_with_fixed_members() const;
    /// Members, old or new, that are not connected.
    [[nodiscard]] std::vector<ServerId> absent() const;
    /// We have heard a quorum, ourselves included, within that time.
    [[nodiscard]] bool hears_quorum(Instant now, Millis within) const;
    /// Ourselves, and the voters that are connected, are not silent, and can help to establish our epoch.
    [[nodiscard]] std::set<ServerId> voters_connected(Instant now) const;
    /// See Participant::confirmed_at().
    [[nodiscard]] Instant confirmed_at() const { return confirmed_at_; }
    /// Learners may still need the records after this one.
    [[nodiscard]] Zxid log_needed() const;

private:
    enum class Phase : std::uint8_t {
        kCollecting,  // waiting for FOLLOWERINFOs
        kPromising,   // saving our accepted epoch
        kPromised,    // waiting for ACKEPOCHs
        kSyncing,     // waiting for ACKs of NEWLEADER
        kServing,
    };
    struct Learner {
        enum class Phase : std::uint8_t {
            kNew,
            kInfo,        // sent us FOLLOWERINFO or OBSERVERINFO
            kPromised,    // was sent LEADERINFO
            kWaiting,     // sent us ACKEPOCH; a quorum has not yet
            kOpening,     // a snapshot for it is being opened
            kStreaming,   // the snapshot is being sent
            kCatchingUp,  // is being sent the records after its history or snapshot
            kNewLeader,   // was sent NEWLEADER
            kAcked,       // ACKed NEWLEADER
            kUpToDate,    // was sent UPTODATE
        };
        LinkId link{};
        ServerId server{};  // from kInfo on
        Phase phase = Phase::kNew;
        bool votes = false;
        bool observes = false;  // on this link: it gets INFORMs, and sends no ACKs
        bool zabd = false;
        bool exposed = false;  // see LinkOpened
        bool no_history = false;
        bool provisional = false;
        bool knows_alive = false;                      // we send it ALIVE, and it answers
        std::optional<wire::RecordedEpochs> recorded;  // see wire::LearnerInfo
        Contact contact;
        bool disk_full = false;
        bool reconfigures = false;   // it is zabd, and follows changes of the members
        bool multi_address = false;  // see LearnerStatus
        std::uint8_t priority = 0;
        bool promised_before = false;  // our epoch, perhaps to another leader: that does not count
        bool congested = false;
        Zxid last;                     // of its log, from ACKEPOCH
        Zxid cursor;                   // last record that it was sent, or had before
        Zxid committed_sent;           // last record that it was sent together with its COMMIT
        Zxid newleader_at;             // NEWLEADER followed this record; its ACK makes all up to here durable
        std::deque<Zxid> uncommitted;  // records sent without their COMMIT
        Zxid acked;
        Zxid members_sent;  // the version in its NEWLEADER
        Instant up_to_date_at{};
        Instant acked_at{};         // when `acked` last rose, or had reached the cursor
        std::uint64_t reading = 0;  // tag of a ReadLog for it; 0: none is pending
        Instant heard{};            // its last packet, or other progress
        Instant heard_lived{};      // its last packet, in Replica::lived()
        std::uint64_t pings_sent = 0;
        std::uint64_t pings_answered = 0;

        /// "server=2", for messages.
        [[nodiscard]] std::string name() const;
    };
    using LearnerPhase = Learner::Phase;

    void handle(Instant now, Learner& learner, const wire::QuorumPacket& packet, Outputs& out);
    void handle_info(Instant now, Learner& learner, const wire::QuorumPacket& packet, Outputs& out);
    void handle_ack_epoch(Instant now, Learner& learner, const wire::QuorumPacket& packet, Outputs& out);
    void handle_ack(Instant now, Learner& learner, Zxid zxid, Outputs& out);
    void handle_newleader_ack(Instant now, Learner& learner, Zxid zxid, Outputs& out);

    // Discovery and synchronisation.
    void choose_epoch(Outputs& out);
    [[nodiscard]] Epoch first_recorded_epoch() const;
    void admit_zookeeper(Instant now, Outputs& out);
    void send_leader_info(Instant now, Learner& learner, Outputs& out);
    void begin_sync(Instant now, Outputs& out);
    void sync_learner(Learner& learner, Outputs& out);
    void count_newleader_acks(Instant now, Outputs& out);
    void finish_sync(Instant now, Learner& learner, Outputs& out);
    void set_mixed(bool mixed, Outputs& out);
    [[nodiscard]] bool all_are_zabd() const;
    [[nodiscard]] Zxid committed_for_learners() const;
    [[nodiscard]] bool counts_itself() const;

    // Broadcast.
    void feed(Instant now, Learner& learner, Outputs& out);
    void feed_all(Instant now, Outputs& out);
    void send_record(Learner& learner, const LogRecord& record, Outputs& out);
    void send_commits(Learner& learner, Outputs& out);
    void commit(Instant now, Outputs& out);
    void hand_over();
    [[nodiscard]] bool could_succeed(const Learner& learner) const;
    [[nodiscard]] std::optional<ServerId> best_successor() const;

    // Changes of the members.
    void announce_first_version(Outputs& out);
    void follow_members(Instant now);
    void set_role(Instant now, Learner& learner);
    void activate(Instant now, Outputs& out);
    void send_members(const Learner& learner, Outputs& out) const;
    void send_commit(const Learner& learner, Zxid zxid, Outputs& out) const;
    void send_inform(const Learner& learner, Zxid zxid, Bytes txn, Outputs& out) const;
    [[nodiscard]] bool waits_for_change(const Learner& learner) const;
    [[nodiscard]] std::string why_not_ready(Instant now, ServerId server) const;
    [[nodiscard]] bool removed() const { return !members().committed().membership.may_lead(self()); }
    [[nodiscard]] bool is_observer(const Learner& learner) const;

    // Staying the leader.
    void ping(Learner& learner, Outputs& out);
    void begin_confirmation(Outputs& out);
    void check_confirmation(Outputs& out);
    void check_learners(Instant now, Outputs& out);
    void check_quorum(Instant now);
    void check_disk(Instant now, Outputs& out);
    void check_priorities(Instant now, Outputs& out);
    void send_alive(Instant now, const Learner& learner, Outputs& out) const;
    void handle_alive(Instant now, Learner& learner, std::string_view data);
    void count_confirmations(Instant now);
    [[nodiscard]] bool goes_on_without_us() const;
    void hear(Instant now, Learner& learner) const;
    [[nodiscard]] bool hears(const Learner& learner, Instant now, Millis within) const;
    [[nodiscard]] std::string names_of_unheard(const std::set<ServerId>& heard) const;
    [[nodiscard]] std::set<ServerId> voters_heard(Instant now, Millis within) const;

    /// Closes the learner's link and forgets the learner. `why` continues a sentence that begins with its name.
    void drop(Instant now, const Learner& learner, const std::string& why, Outputs& out);
    void send(const Learner& learner, wire::PacketType type, Zxid zxid, Bytes data, Outputs& out) const;
    [[nodiscard]] Learner* find(LinkId link);
    [[nodiscard]] const Membership& membership() const { return members().joint(); }
    [[nodiscard]] const Members& members() const { return replica_.members(); }
    [[nodiscard]] ServerId self() const { return replica_.options().self; }
    void fail(std::string why) {
        if (!failure_) failure_ = std::move(why);
    }

    Replica& replica_;
    bool alone_;
    Phase phase_ = Phase::kCollecting;
    Epoch epoch_ = 0;
    wire::RecordedEpochs recorded_;         // up to epoch_
    Epoch accepted_max_ = 0;                // highest epoch that a member has accepted
    Zxid history_initial_;                  // last zxid of the history that we began with
    Zxid proposed_;                         // last proposal; before the first one, the start of our epoch
    std::optional<Zxid> unreadable_after_;  // the log failed to give records after this one: use snapshots up to here
    std::map<LinkId, Learner> learners_;
    struct Voters {
        std::set<ServerId> with_history;
        std::set<ServerId> all;
        void add(ServerId server, bool has_history) {
            all.insert(server);
            if (has_history) with_history.insert(server);
        }
    };
    [[nodiscard]] bool enough(const Voters& voters) const;
    Voters infos_;     // sent FOLLOWERINFO
    Voters promises_;  // sent ACKEPOCH
    std::set<ServerId> newleader_acks_;
    SlowCommits slow_commits_{self()};
    std::map<ServerId, Zxid> durable_;  // how far the log of each up-to-date voter is durable
    Instant progress_at_{};             // before we serve
    Instant ping_at_{};
    Instant alive_at_{};
    Instant confirmed_at_{};
    Instant hand_over_at_{};               // when we may try again to step down by ourselves
    Instant zookeeper_from_{};             // ZooKeeper servers may join from then on
    std::optional<Instant> step_down_by_;  // we are stepping down; if nobody can follow us by then, we continue to lead
    std::optional<ServerId> successor_;
    std::uint8_t priority_wanted_ = 0;  // of the successor, at least
    std::map<Zxid, ServerId> changes_;  // reconfigs that we have committed, and who leads after each

    // Confirm: a round of pings answers all requests that came before it began.
    std::map<LinkId, std::uint64_t> round_;  // number of the ping whose answer counts
    std::size_t confirming_ = 0;             // requests that this round answers
    std::size_t to_confirm_ = 0;             // requests for the next round

    std::optional<std::string> failure_;
};

}  // namespace zabd::zab
