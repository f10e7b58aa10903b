// The learner's side of discovery: it identifies itself, learns the leader's epoch, and promises to follow in it.
//
// - If we promised this epoch before, perhaps to another leader, our ACKEPOCH says so and does not count.
// - The leader's epoch, key and lineage describe its history. They become ours when that history is durable here, and
//   no earlier: if this leader fails before, the ensemble must not use its key. There are two exceptions, both saved
//   with the promise: the key of a new ensemble, and the leader's history id if we have written nothing since a
//   restore.
// - We promise nothing to a leader whose timelines do not continue our branch. Elections avoid such leaders, but rely
//   on messages that may be stale. Safety rests on this check.
//
// Order     The accepted epoch is on disk before ACKEPOCH (hazard Z-17). We promise no epoch below one that we have
//           accepted or have records of.
// Errors    A LEADERINFO that we cannot accept fails the link.
#pragma once

#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "base/lineage.hpp"
#include "wire/quorum.hpp"
#include "zab/hard_state_tracker.hpp"
#include "zab/learner/leader_link.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <optional>

namespace zabd::zab {

class Promise {
public:
    struct Conditions {
        bool no_history = false;    // our disk may have lost transactions that we acknowledged
        bool forms_new = false;     // our disk is empty, and we elected the leader of a new ensemble
        bool zabd_leader = false;   // by its notifications
        bool newer_leader = false;  // the vote for it has a higher epoch than our own
    };
    enum class Phase : std::uint8_t {
        kDialling,
        kInfoSent,  // FOLLOWERINFO or OBSERVERINFO
        kSaving,    // the accepted epoch
        kGiven,     // ACKEPOCH sent
    };

    /// The references outlive this.
    Promise(const Replica& replica, HardStateTracker& hard_state, LeaderLink& link, Conditions conditions)
        : replica_(replica),
          hard_state_(hard_state),
          link_(link),
          no_history_(conditions.no_history),
          forms_new_(conditions.forms_new),
          newer_leader_(conditions.newer_leader),
          zabd_(conditions.zabd_leader) {}

    /// The link has opened. A `distant` leader is asked for an early UPTODATE.
    void send_info(bool observes, bool distant, Outputs& out);
    /// If we are `up_to_date`, a second LEADERINFO may bring a rotated key.
    [[gnu::cold]] void handle_leader_info(const wire::QuorumPacket& packet, bool up_to_date, Outputs& out);
    /// The accepted epoch is on disk.
    void send_ack_epoch(Outputs& out);
    /// The leader's history is durable here. See InitialHistory.
    void enter_epoch(Zxid last, bool from_exact_snapshot, Outputs& out);

    [[nodiscard]] Phase phase() const { return phase_; }
    /// The leader's epoch, from LEADERINFO on.
    [[nodiscard]] Epoch epoch() const { return epoch_; }
    [[nodiscard]] bool zabd_leader() const { return zabd_; }
    [[nodiscard]] bool leader_enforces_tenants() const { return enforces_tenants_; }
    [[nodiscard]] bool has_leaders_key() const { return secret_.has_value(); }
    /// We have asked for UPTODATE ahead of our ACK of NEWLEADER.
    [[nodiscard]] bool early_up_to_date() const { return early_up_to_date_; }
    /// See Conditions.
    [[nodiscard]] bool no_history() const { return no_history_; }

private:
    [[nodiscard]] Zxid zxid_to_report() const;

    const Replica& replica_;
    HardStateTracker& hard_state_;
    LeaderLink& link_;
    bool no_history_;
    bool forms_new_;
    bool newer_leader_;
    bool zabd_;                      // the leader is zabd
    bool enforces_tenants_ = false;  // the leader does
    bool early_up_to_date_ = false;
    Phase phase_ = Phase::kDialling;
    Epoch epoch_ = 0;
    bool counts_ = false;                     // it is our first promise for that epoch
    wire::RecordedEpochs recorded_;           // as the leader says
    std::optional<ClusterSecret> secret_;     // the leader's key of session passwords
    Lineage lineage_;                         // the leader's
    std::chrono::seconds former_timeout_{0};  // likewise
};

}  // namespace zabd::zab
