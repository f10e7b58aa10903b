// The proposals of an established epoch, their ACKs, and their commits.
//
// - Proposals have our epoch, and counters that rise by 1 from 1. Only a standalone server rolls over into the next
//   epoch.
// - Each up-to-date voter is durable up to one zxid, and so is our own log. What a quorum has is committed, so
//   transactions commit in order (hazard Z-28). A voter stops counting when its link closes.
// - A reconfig commits with a quorum of the old members and one of the new. Nothing else is proposed until then, so
//   each later transaction belongs to the new members alone (hazard Z-30).
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/configuration_tracker.hpp"
#include "zab/events.hpp"
#include "zab/hard_state_tracker.hpp"
#include "zab/leader/leader_epoch.hpp"
#include "zab/leader/learner_handler.hpp"
#include "zab/leader/learners.hpp"
#include "zab/replica.hpp"

#include <map>
#include <optional>
#include <string>

namespace zabd::zab {

/// Warns when commit latency is much higher than usual, and names the servers that the leader waited for.
///
/// Bounds    One transaction is sampled at a time, so this costs next to nothing under load.
/// Rules     The usual latency is a slow-moving average. The warning is logged when the fast-moving average is kTimes
///           as high and above kLeastMs, at most once per kPause.
/// Effects   none. Time is an argument.
class SlowCommits {
public:
    static constexpr double kTimes = 10;
    static constexpr double kLeastMs = 20;
    static constexpr Millis kPause{60'000};

    explicit SlowCommits(ServerId self) : self_(self) {}

    void proposed(Instant now, Zxid zxid);
    /// The voter, or this server, has everything up to there on disk.
    void durable(Instant now, ServerId voter, Zxid up_to);
    /// A line for the log, if it is time for one.
    [[nodiscard]] std::optional<std::string> committed(Instant now, Zxid up_to);

private:
    [[nodiscard, gnu::cold]] std::string line(Millis took) const;

    ServerId self_;
    struct Sample {
        Zxid zxid;
        Instant proposed_at{};
        std::map<ServerId, Millis> took;  // by the voters that have it on disk
    };
    std::optional<Sample> sample_;
    std::optional<double> usual_ms_;
    double recent_ms_ = 0;
    std::optional<Instant> quiet_until_;
};

class Broadcast {
public:
    /// The arguments outlive this.
    Broadcast(Replica& replica, HardStateTracker& hard_state, ConfigurationTracker& members, LeaderEpoch& epoch,
              Learners& learners)
        : replica_(replica),
          hard_state_(hard_state),
          members_(members),
          epoch_(epoch),
          learners_(learners),
          slow_commits_(replica.options().self) {}

    /// The epoch has just been established: commits its initial history, and adds the learners that have it.
    void begin(Instant now, Outputs& out);
    /// The learner has ACKed NEWLEADER. It gets UPTODATE, and counts from here on if it votes.
    void add(Instant now, LearnerHandler& learner, Outputs& out);
    /// The server's link has closed.
    void forget(ServerId server) { durable_.erase(server); }

    [[nodiscard]] Zxid next_zxid() const;
    void propose(Instant now, const Submit& submit, Outputs& out);
    /// An up-to-date voter has sent an ACK.
    void count_ack(Instant now, const LearnerHandler& learner);
    void count_own_log(Instant now);
    /// Commits what a quorum has, tells the learners, and delivers.
    void commit(Instant now, Outputs& out);

private:
    void update_members();
    void activate(Outputs& out);

    Replica& replica_;
    HardStateTracker& hard_state_;
    ConfigurationTracker& members_;
    LeaderEpoch& epoch_;
    Learners& learners_;
    std::map<ServerId, Zxid> durable_;  // how far the log of each up-to-date voter is durable
    SlowCommits slow_commits_;
};

}  // namespace zabd::zab
