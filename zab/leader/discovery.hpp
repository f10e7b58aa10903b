// The leader's side of discovery: chooses the new epoch and admits learners to it.
//
// - We collect the accepted epochs of a quorum, take the next epoch and save it. Then a quorum must promise to follow
//   in it, and its synchronisation begins. Later learners are synchronised as soon as they have promised.
// - A promise counts only if it is the voter's first one for this epoch, and only for the leader that got it.
// - A learner without a history may have lost an earlier promise, and transactions that it acknowledged. It counts only
//   if all voters are present and none knows that it lost its log. If such learners are a quorum, they may have
//   granted locks that we know nothing of, so only a recovery may continue our history.
// - The epoch begins with our history. So no voter counts whose history is newer, and no learner is admitted whose
//   history is of another ensemble.
//
// Errors    A learner's input is not trusted. If it is unacceptable, the caller gets a Rejection, and drops the learner
//           or stops leading.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/quorum.hpp"
#include "zab/leader/leader_epoch.hpp"
#include "zab/leader/learner_handler.hpp"
#include "zab/leader/learners.hpp"
#include "zab/replica.hpp"

#include <cstdint>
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
    Discovery(Replica& replica, LeaderEpoch& epoch, Learners& learners)
        : replica_(replica), epoch_(epoch), learners_(learners) {}

    /// Counts our own accepted epoch. A rejection here is always of the leader.
    [[nodiscard]] std::optional<Rejection> begin(Outputs& out);
    /// The learner has just introduced itself, and has accepted that epoch.
    [[nodiscard, gnu::cold]] std::optional<Rejection> admit(Instant now, LearnerHandler& learner, Epoch accepted,
                                                            Outputs& out);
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
    struct Voters {
        std::set<ServerId> with_history;
        std::set<ServerId> all;
        void add(ServerId server, bool has_history) {
            all.insert(server);
            if (has_history) with_history.insert(server);
        }
    };

    [[nodiscard]] bool enough(const Voters& voters) const;
    /// Those without a history are a quorum of the stored members.
    [[nodiscard]] bool quorum_lost_data(const Voters& voters) const;
    [[nodiscard, gnu::cold]] std::optional<Rejection> examine(const LearnerHandler& learner) const;
    void note_zookeeper(Instant now, Outputs& out);
    [[nodiscard, gnu::cold]] std::optional<Rejection> choose_epoch(Outputs& out);
    [[nodiscard]] Epoch first_recorded_epoch(Epoch chosen) const;
    void send_leader_infos(Instant now, Outputs& out);
    [[gnu::cold]] void begin_sync(Instant now, Outputs& out);
    void announce_first_version(Outputs& out);

    Replica& replica_;
    LeaderEpoch& epoch_;
    Learners& learners_;
    Epoch accepted_max_ = 0;    // highest epoch that a member has accepted
    Voters infos_;              // sent FOLLOWERINFO
    Voters promises_;           // sent ACKEPOCH
    Instant zookeeper_from_{};  // ZooKeeper servers may join from then on
};

}  // namespace zabd::zab
