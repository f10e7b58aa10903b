// The replication progress of one learner: the records sent to it, the COMMITs that it still lacks, and what it has
// acknowledged.
//
// - We keep only the cursor: the last zxid that the learner was sent. Later records come from the window in memory, or
//   from the log. They go out in order and without a gap.
// - Records use up the link's credit, which is renewed when the link has drained. So a slow learner costs little
//   memory, and no step sends it much (hazard Z-49).
// - The learner gets the records that it lacks, then NEWLEADER, and after UPTODATE each new record. Between the two
//   packets it gets no COMMIT, because ZooKeeper's learners fail on one there (hazards Z-03, Z-25).
// - A ZooKeeper follower that joins an established leader without a snapshot gets its last COMMITs after UPTODATE.
//   3.9.3 omits what is committed before NEWLEADER from the DIFFs that it later sends as a leader (hazard Z-90). It
//   then has our epoch before our history. That cannot win it an election, because a quorum already has both.
// - An observer gets only committed records, as INFORMs once it is up to date. It sends no ACKs for them.
// - Logs are written in order, so one zxid says how far the learner is durable (hazard Z-28).
//
// Invariant acked <= cursor, and both only grow. No COMMIT names a record that learners may not take as committed.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/log_record.hpp"
#include "base/time.hpp"
#include "wire/quorum.hpp"
#include "zab/events.hpp"
#include "zab/leader/leader_epoch.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <deque>

namespace zabd::zab {

class LearnerFeed {
public:
    /// `replica` and `epoch` outlive this.
    LearnerFeed(const Replica& replica, const LeaderEpoch& epoch, LinkId link)
        : replica_(replica), epoch_(epoch), link_(link) {}

    /// Records the capabilities from the learner's FOLLOWERINFO or OBSERVERINFO.
    void introduce(const wire::LearnerInfo& info, bool observes);
    /// The learner has become a voter. An observer that supports reconfiguration gets proposals from here on.
    void promote() { observes_ = observes_ && !reconfigures_; }
    /// After DIFF, TRUNC or the snapshot, the learner has all records up to `cursor`.
    void place(Zxid cursor);
    /// The learner keeps its own log: it was sent DIFF or TRUNC.
    void continue_log() { defers_commits_ = !zabd_ && !observes_ && epoch_.established(); }
    /// Records may follow on the link from here on.
    void start();
    /// The learner was sent UPTODATE.
    void go_live();
    void renew_credit() { credit_used_ = 0; }
    [[nodiscard]] bool has_credit() const { return credit_used_ < replica_.options().link_credit_bytes; }

    /// Sends the records after the cursor, or asks the log for them. True: the learner has caught up, and was sent
    /// NEWLEADER.
    [[nodiscard]] bool send_records(Outputs& out);
    /// Sends the records that the log was asked for. False: the log no longer has them.
    [[nodiscard]] bool send_read(const LogRead& read, Outputs& out);
    /// Sends COMMITs for what is committed by now.
    void send_commits(Outputs& out);
    /// Sends the committed membership. A snapshot needs this first, because it hides the reconfig transactions that it
    /// covers.
    void send_members(Outputs& out) const;

    /// False: the learner was not sent this record, and the ACK does not count.
    [[nodiscard]] bool acknowledge(Zxid zxid);
    void acknowledge_newleader();

    /// The last record that the learner was sent, or had before.
    [[nodiscard]] Zxid cursor() const { return cursor_; }
    [[nodiscard]] Zxid acked() const { return acked_; }
    /// Whether the learner is an observer on this link, regardless of the membership.
    [[nodiscard]] bool observes() const { return observes_; }
    /// The tag of the ReadLog for this learner; 0: none is pending.
    [[nodiscard]] std::uint64_t reading() const { return reading_; }
    /// The learner knows that all up to here is committed. COMMITs follow for the rest.
    [[nodiscard]] Zxid committed_known() const;

private:
    enum class Stage : std::uint8_t {
        kIdle,
        kCatchingUp,
        kAnnounced,  // from NEWLEADER until UPTODATE
        kLive,
    };

    [[nodiscard]] Zxid target() const;
    [[nodiscard]] bool waits_for_reconfig() const;
    void send_newleader(Outputs& out);
    void send_record(const LogRecord& record, Outputs& out);
    void use_credit(std::size_t bytes, Outputs& out);
    void send_commit(Zxid zxid, Outputs& out) const;
    void send_inform(Zxid zxid, Bytes txn, Outputs& out) const;
    void send(wire::PacketType type, Zxid zxid, Bytes data, Outputs& out) const;

    const Replica& replica_;
    const LeaderEpoch& epoch_;
    LinkId link_;
    Stage stage_ = Stage::kIdle;
    bool zabd_ = false;
    bool reconfigures_ = false;  // the learner is zabd, and supports reconfiguration
    bool observes_ = false;
    bool defers_commits_ = false;
    Zxid cursor_;
    Zxid committed_sent_;           // last record whose COMMIT it was sent among the records
    std::deque<Zxid> uncommitted_;  // records sent without their COMMIT, ascending
    Zxid newleader_at_;             // NEWLEADER followed this record; its ACK makes all up to here durable
    Zxid members_sent_;             // the version in its NEWLEADER
    Zxid acked_;
    std::uint64_t reading_ = 0;
    std::size_t credit_used_ = 0;
};

}  // namespace zabd::zab
