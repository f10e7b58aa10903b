// All learners of a leader, and what holds for them as a group: which are connected, whether a quorum is alive,
// and which could lead next.
//
// - A server has one link at most. The caller closes the older link before it introduces a newer one.
// - A voter counts towards the live quorum once it has ACKed NEWLEADER. We always count ourselves.
// - The ensemble is mixed from the moment that a ZooKeeper server is seen, until all members are connected and are
//   zabd. An absent member may still be a ZooKeeper server.
//
// Order     Learners are kept in the order of their links, so that outputs are deterministic.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/events.hpp"
#include "zab/hard_state_tracker.hpp"
#include "zab/leader/leader_epoch.hpp"
#include "zab/leader/learner_handler.hpp"
#include "zab/learner_status.hpp"
#include "zab/membership.hpp"
#include "zab/replica.hpp"
#include "zab/round_trips.hpp"
#include "zab/unreachable_winners.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace zabd::zab {

class Learners {
public:
    /// The arguments outlive this.
    Learners(const Replica& replica, HardStateTracker& hard_state, const LeaderEpoch& epoch,
             const RoundTrips& round_trips, const UnreachableWinners& unreachable, Instant now)
        : replica_(replica),
          hard_state_(hard_state),
          epoch_(epoch),
          round_trips_(round_trips),
          unreachable_(unreachable),
          ping_at_(now) {}

    void add(Instant now, const LinkOpened& opened);
    /// Returns the learner that had this link, if there was one.
    std::optional<LearnerHandler> remove(LinkId link);
    void close_all(const std::string& reason, Outputs& out);

    /// Pairs of a link and its learner.
    [[nodiscard]] auto begin() { return by_link_.begin(); }
    [[nodiscard]] auto end() { return by_link_.end(); }
    [[nodiscard]] auto begin() const { return by_link_.begin(); }
    [[nodiscard]] auto end() const { return by_link_.end(); }
    [[nodiscard]] LearnerHandler* find(LinkId link);
    [[nodiscard]] const LearnerHandler* find(ServerId server) const;
    /// The learner that waits for this ReadLog.
    [[nodiscard]] LearnerHandler* find_reader(std::uint64_t tag);

    [[gnu::cold]] void begin_sync(Instant now, LearnerHandler& learner, Outputs& out) const;
    /// The log has failed to give the records after this one. A learner that needs them gets a snapshot from now on,
    /// even if the log seems to have them by then (hazard Z-22).
    void note_unreadable(Zxid after);
    /// Sends the PINGs and ALIVEs that are due.
    void keep_alive(Instant now, Outputs& out);
    /// Finds out whether we are partitioned().
    void check_quorum(Instant now);
    /// Raises confirmed_at() to the latest time at which a quorum still followed us.
    void count_confirmations(Instant now);
    /// Zabd learners learn of the change before they get the transactions that follow it.
    void set_mixed(bool mixed, Outputs& out);
    void end_mixed_if_all_are_zabd(Outputs& out);

    /// See QuorumPeer::confirmed_at().
    [[nodiscard]] Instant confirmed_at() const { return quorum_.confirmed_at; }
    /// Our epoch is established, and no quorum is heard.
    [[nodiscard]] bool partitioned() const { return quorum_.partitioned; }
    [[nodiscard, gnu::cold]] std::string why_partitioned(Instant now) const;
    /// We have heard a quorum within that time.
    [[nodiscard]] bool hears_quorum(Instant now, Millis within) const;
    /// Ourselves, and the voters that are connected, are not silent, and can help to establish our epoch.
    [[nodiscard]] std::set<ServerId> voters_connected(Instant now) const;
    /// Members, old or new, that are not connected.
    [[nodiscard]] std::vector<ServerId> absent() const;
    /// The learner is an up-to-date voter that may lead, and whose quorum port has not failed us.
    [[nodiscard]] bool could_lead(const LearnerHandler& learner) const;
    /// A quorum of followers, without us, has less recent lag than this.
    [[nodiscard]] bool quorum_lags_less(Millis lag) const;
    /// Of the followers with our whole history, and at least that priority, the one that would win an election.
    [[nodiscard]] std::optional<ServerId> best_successor(std::uint8_t priority_min) const;
    /// Before the epoch is established: the voters that are missing or still loading, as sentences that each begin with
    /// a space.
    [[nodiscard, gnu::cold]] std::string waiting_for() const;

    // For QuorumPeer's status; see there.
    [[nodiscard]] std::size_t synced(bool observers) const;
    [[nodiscard]] std::vector<LearnerStatus> statuses() const;
    [[nodiscard, gnu::cold]] std::string why_cannot_reconfigure(Instant now, const Membership& next) const;
    [[nodiscard, gnu::cold]] std::string why_cannot_rotate_key() const;
    [[nodiscard]] std::optional<ServerId> learner_with_fixed_members() const;
    [[nodiscard]] Zxid log_needed() const;

private:
    [[nodiscard]] std::set<ServerId> voters_heard(Instant now, Millis within) const;
    [[nodiscard, gnu::cold]] std::string voters_other_than(const std::set<ServerId>& servers) const;
    [[nodiscard]] const Membership& membership() const { return replica_.members().joint(); }
    [[nodiscard]] ServerId self() const { return replica_.options().self; }

    const Replica& replica_;
    HardStateTracker& hard_state_;
    const LeaderEpoch& epoch_;
    const RoundTrips& round_trips_;
    const UnreachableWinners& unreachable_;
    std::map<LinkId, LearnerHandler> by_link_;
    std::optional<Zxid> unreadable_after_;
    Instant ping_at_;
    Instant alive_at_{};
    QuorumContact quorum_;
};

}  // namespace zabd::zab
