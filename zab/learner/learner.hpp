// The follower or observer role, from dialling the leader until losing it. It dispatches each packet to its parts, and
// decides when the role ends.
//
// - Each part uses only the parts named before it. LeaderLink is the link. Promise does discovery. ReplicationReceiver
//   receives the leader's history.
// - misses_leader() says when a zabd leader has stopped sending ALIVE, or misses its quorum. FailureDetector decides
//   whether we leave it before sync_limit.
// - We leave if we lag by sync_limit ticks, or by init_limit before we serve, unless only the link is slow. We begin to
//   serve only with less than half of sync_limit.
//
// Time      Until we ACK NEWLEADER, the leader may be silent for init_limit ticks since the last progress; afterwards
//           for sync_limit ticks.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/quorum.hpp"
#include "zab/configuration_tracker.hpp"
#include "zab/events.hpp"
#include "zab/hard_state_tracker.hpp"
#include "zab/lag.hpp"
#include "zab/learner/leader_link.hpp"
#include "zab/learner/promise.hpp"
#include "zab/learner/replication_receiver.hpp"
#include "zab/replica.hpp"

#include <optional>
#include <string>

namespace zabd::zab {

class Learner {
public:
    /// The references outlive this.
    Learner(Replica& replica, HardStateTracker& hard_state, ConfigurationTracker& members, const Lag& own_lag,
            ServerId leader, Promise::Conditions conditions, Instant now);
    Learner(const Learner&) = delete;  // the parts refer to each other

    void begin(Outputs& out) const { out.emplace_back(DialLeader{leader()}); }
    void end(Outputs& out) const;

    /// `distant`: see RoundTrips::is_distant().
    void on(Instant now, const LinkOpened& opened, bool distant, Outputs& out);
    void on(const DialFailed& failed);
    /// The election link to the leader broke: if it has not accepted our quorum link yet, it never will.
    void on_leader_lost();
    void on(const LinkClosed& closed);
    void on(Instant now, const Packet& packet, Outputs& out);
    void on(Instant now, const SnapshotProgress& progress, Outputs& out);
    /// The log or the hard state made progress.
    void on_storage_progress(Instant now, Outputs& out);
    void on(Instant now, const HeartbeatReceived& received, Outputs& out);
    void on(Instant now, const ReportTouches& report, Outputs& out) {
        link_.send_touches(now, report.touches.view(), out);
    }
    void tick(Instant now, bool serving, Outputs& out);
    /// Bytes of an unfinished packet came from the leader.
    void on(Instant now, const LinkActive& active);

    /// We have not heard our leader for Options::silence, or it has not heard a quorum.
    [[nodiscard]] bool misses_leader() const;
    /// `why` continues a sentence that says that we miss the leader.
    void leave_missed_leader(const std::string& why);
    /// What the ensemble has committed, even if we have not received it yet.
    [[nodiscard]] Zxid committed_known() const;
    [[nodiscard]] bool may_serve() const;

    /// Why we cannot follow this leader any more; nullopt while we can.
    [[nodiscard]] const std::optional<std::string>& failure() const { return link_.failure(); }
    /// In complete sentences.
    [[nodiscard, gnu::cold]] std::string why_not_serving() const;
    /// According to the committed membership.
    [[nodiscard]] Role role() const;
    [[nodiscard]] ServerId leader() const { return link_.leader(); }
    [[nodiscard]] bool dialling() const { return promise_.phase() == Promise::Phase::kDialling; }
    [[nodiscard]] const LeaderLink& link() const { return link_; }
    [[nodiscard]] const Promise& promise() const { return promise_; }
    [[nodiscard]] const ReplicationReceiver& receiver() const { return receiver_; }

private:
    void handle(Instant now, const wire::QuorumPacket& packet, Outputs& out);
    void check_link();
    void check_lag(Millis limit);

    const Replica& replica_;
    HardStateTracker& hard_state_;
    const Lag& own_lag_;  // behind the ensemble
    LeaderLink link_;
    Promise promise_;
    ReplicationReceiver receiver_;
    Lag local_lag_;          // behind the commits that we have received
    Zxid received_;          // our last record at the last tick
    Instant received_at_{};  // when that changed, in Replica::uptime()
};

}  // namespace zabd::zab
