// The leader's side of discovery: chooses the new epoch and admits learners to it.
//
// - We collect the accepted epochs of a quorum, take the next epoch and save it. Then a quorum must promise to follow
//   in it, and its synchronisation begins. Later learners are synchronised as soon as they have promised.
// - A promise counts only if it is the voter's first one for this epoch, and only for the leader that got it.
// - A voter that is empty or has a file copy may have lost an earlier promise, and transactions that it acknowledged.
//   It counts only if all voters are present and none knows that it lost its log. If such voters are a quorum, they
//   may have granted locks that we know nothing of. Then only a recovery may continue our history, unless all voters
//   have copies, we too.
// - The epoch begins with our history. So no voter counts whose history is newer, and no learner is admitted whose
//   history is of another ensemble.
//
// Errors    A learner's input is not trusted. If it is unacceptable, the caller gets a Rejection, and drops the learner
//           or stops leading.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/quorum.hpp"
#include "zab/configuration_tracker.hpp"
#include "zab/hard_state_tracker.hpp"
#include "zab/leader/leader_epoch.hpp"
#include "zab/leader/learner_handler.hpp"
#include "zab/leader/learners.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace zabd::zab {

struct Rejection {
    enum class Against : std::uint8_t { kLearner, kLeader } against{};
    /// For kLearner, the rest of a sentence that begins with the learner's name. For kLeader, why we cannot lead.
    std::string why;
};

class Discovery {
public:
    /// The arguments outlive this.
    Discovery(const Replica& replica, HardStateTracker& hard_state, ConfigurationTracker& members, LeaderEpoch& epoch,
              Learners& learners)
        : replica_(replica), hard_state_(hard_state), members_(members), epoch_(epoch), learners_(learners) {}

    /// Counts our own accepted epoch. A rejection here is always of the leader.
    [[nodiscard]] std::optional<Rejection> begin(Outputs& out);
    /// Whether the learner, which has just introduced itself, and we can be in one ensemble at all.
    [[nodiscard, gnu::cold]] std::optional<Rejection> examine(const LearnerHandler& learner) const;
    /// The learner has passed examine(), and may get our data.
    [[nodiscard, gnu::cold]] std::optional<Rejection> admit(Instant now, LearnerHandler& learner, Outputs& out);
    [[nodiscard, gnu::cold]] std::optional<Rejection> handle_ack_epoch(Instant now, LearnerHandler& learner,
                                                                       const wire::QuorumPacket& packet, Outputs& out);
    /// The server's link has closed. A promise that it has given stays.
    void forget(ServerId server);
    /// The hard state may be saved by now.
    void on_storage_progress(Instant now, Outputs& out);
    /// Admits ZooKeeper servers that have waited long enough. The ensemble serves without them, so they can wait.
    void tick(Instant now, Outputs& out);

    /// Empty unless the operator has to decide.
    [[nodiscard, gnu::cold]] std::string why_blocked() const;

private:
    /// What a voter's disk shows.
    struct Proof {
        bool has_history = false;  // it has all that it has acknowledged
        bool copy = false;
        Epoch promised = 0;  // with this very disk, before it came to us
    };
    using Voters = std::map<ServerId, Proof>;

    [[nodiscard]] Proof own_proof() const {
        return {.has_history = !replica_.holds_copy(), .copy = replica_.holds_copy()};
    }
    [[nodiscard]] static Proof proof_of(const LearnerHandler& learner, bool has_history);
    [[nodiscard]] static std::set<ServerId> those(const Voters& voters, bool with_history);
    [[nodiscard]] bool enough(const Voters& voters) const;
    /// Those without a history are a quorum of the stored members, which may have committed without us.
    [[nodiscard]] bool quorum_lost_data(const Voters& voters) const;
    void note_zookeeper(Instant now, Outputs& out);
    [[nodiscard, gnu::cold]] std::optional<Rejection> choose_epoch(Outputs& out);
    [[nodiscard]] Epoch first_recorded_epoch(Epoch chosen) const;
    void send_leader_infos(Instant now, Outputs& out);
    [[gnu::cold]] void begin_sync(Instant now, Outputs& out);
    void announce_first_version(Outputs& out);

    const Replica& replica_;
    HardStateTracker& hard_state_;
    ConfigurationTracker& members_;
    LeaderEpoch& epoch_;
    Learners& learners_;
    Epoch accepted_max_ = 0;    // highest epoch that a member has accepted
    Voters infos_;              // sent FOLLOWERINFO
    Voters promises_;           // sent ACKEPOCH
    Instant zookeeper_from_{};  // ZooKeeper servers may join from then on
};

}  // namespace zabd::zab
