// The leader role, from the election until this server can no longer lead. It dispatches each input to its parts, drops
// learners that violate the protocol, and decides when the role ends.
//
// - Each part uses only the parts named before it. LeaderEpoch has the phase. Learners has a LearnerHandler for each
//   link. Discovery gets the epoch and admits learners. Broadcast proposes and commits. Confirmations answers Confirm.
//   LeadershipTransfer ends the epoch gracefully.
// - A server that is neither a member nor invited gets no data. It waits on its link, because a change of members may
//   name it at any moment. A removed member gets the transaction that removes it, and is then dropped.
// - Each learner gets the records that it lacks, then NEWLEADER. When a quorum has ACKed that, our history is committed
//   and we begin to serve.
// - failure() is set if a voter's link closes and we hear no quorum without it; a silent learner's link is closed after
//   sync_limit ticks. It is also set if we lag by that much, if we are slow while a quorum without us is not (hazards
//   Z-34, Z-48), and when a leadership transfer is complete. The first reason is kept, and no packet is handled
//   afterwards.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/quorum.hpp"
#include "zab/configuration_tracker.hpp"
#include "zab/events.hpp"
#include "zab/hard_state_tracker.hpp"
#include "zab/lag.hpp"
#include "zab/leader/broadcast.hpp"
#include "zab/leader/confirmations.hpp"
#include "zab/leader/discovery.hpp"
#include "zab/leader/leader_epoch.hpp"
#include "zab/leader/leadership_transfer.hpp"
#include "zab/leader/learner_handler.hpp"
#include "zab/leader/learners.hpp"
#include "zab/replica.hpp"
#include "zab/round_trips.hpp"
#include "zab/unreachable_winners.hpp"

#include <optional>
#include <set>
#include <string>

namespace zabd::zab {

class Leader {
public:
    /// `standalone`: there are no other members. We lead from the start, in the epoch of our history. The other
    /// arguments outlive this.
    Leader(Replica& replica, HardStateTracker& hard_state, ConfigurationTracker& members, const RoundTrips& round_trips,
           const UnreachableWinners& unreachable, bool standalone, Instant now);
    Leader(const Leader&) = delete;  // the parts refer to each other

    void begin(Instant now, Outputs& out);
    void end(Outputs& out) { learners_.close_all(failure_.value_or(""), out); }

    void on(Instant now, const LinkOpened& opened) { learners_.add(now, opened); }
    void on(Instant now, const LinkClosed& closed, Outputs& out);
    void on(Instant now, const LinkActive& active);
    void on(Instant now, const LinkDrained& drained, Outputs& out);
    void on(Instant now, const Packet& packet, Outputs& out);
    void on(Instant now, const HeartbeatReceived& received, Outputs& out);
    void on(Instant now, const SnapshotOpened& opened, Outputs& out);
    void on(Instant now, const SnapshotStreamed& streamed, Outputs& out);
    void on(Instant now, const LogRead& read, Outputs& out);
    void on(Instant now, const Submit& submit, Outputs& out);
    void on(const Confirm& confirm, Outputs& out) { confirmations_.request(confirm.asker, out); }
    void on(const Revoke& revoke);
    /// The next three require an established epoch.
    void on(Instant now, const StepDown& step_down);
    void on(Instant now, const Invite& invite, Outputs& out);
    void on(const RotateKey& rotate, Outputs& out);
    /// The log or the hard state made progress.
    void on_storage_progress(Instant now, Outputs& out);
    void tick(Instant now, const Lag& own_lag, Outputs& out);

    /// Why we cannot lead any more; nullopt while we can.
    [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }
    [[nodiscard]] const LeaderEpoch& epoch() const { return epoch_; }
    [[nodiscard]] const Learners& learners() const { return learners_; }
    /// In complete sentences.
    [[nodiscard, gnu::cold]] std::string why_not_serving() const;
    [[nodiscard]] bool accepts() const;
    [[nodiscard]] Zxid next_zxid() const { return broadcast_.next_zxid(); }
    [[nodiscard]] bool can_step_down() const { return !failure_ && transfer_.possible(); }
    /// See LeadershipTransfer.
    [[nodiscard]] std::optional<ServerId> successor() const { return transfer_.successor(); }

private:
    void handle(Instant now, LearnerHandler& learner, const wire::QuorumPacket& packet, Outputs& out);
    [[gnu::cold]] void handle_info(Instant now, LearnerHandler& learner, const wire::QuorumPacket& packet,
                                   Outputs& out);
    void handle_ack(Instant now, LearnerHandler& learner, Zxid zxid, Outputs& out);
    void handle_newleader_ack(Instant now, LearnerHandler& learner, Zxid zxid, Outputs& out);
    void establish(Instant now, Outputs& out);
    void send_early_up_to_dates(Instant now, Outputs& out);
    void commit(Instant now, Outputs& out);

    [[nodiscard]] bool is_welcome(ServerId server) const {
        return replica_.members().names(server) || invited_.contains(server);
    }
    /// Admits the learners that are welcome by now, and dismisses the others.
    void review_learners(Instant now, Outputs& out);
    void check_learners(Instant now, Outputs& out);
    void process_heartbeats(Instant now, LearnerHandler& learner, Outputs& out);
    void check_lag(const Lag& own_lag);
    void check_disk_space(Instant now, Outputs& out);

    void handle_rejection(Instant now, std::optional<Rejection> rejection, const LearnerHandler& learner, Outputs& out);
    /// Closes the learner's link and forgets the learner. `why` continues a sentence that begins with its name.
    void drop(Instant now, const LearnerHandler& learner, const std::string& why, Outputs& out);
    void fail(std::string why);

    const Replica& replica_;
    HardStateTracker& hard_state_;
    LeaderEpoch epoch_;
    Learners learners_;
    Discovery discovery_;
    Broadcast broadcast_;
    Confirmations confirmations_;
    LeadershipTransfer transfer_;
    std::set<ServerId> invited_;  // until the members change
    std::optional<std::string> failure_;
};

}  // namespace zabd::zab
