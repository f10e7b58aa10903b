// Decides when a leader or learner should leave its role early, by polling the other members on the election port.
//
// - Between the end of an election and the quorum connections that should follow, we ask whether the others support its
//   winner. If too few do, the role ends (WinnerSupport).
// - A learner that misses its leader's heartbeats, or a leader that misses its quorum's, polls the voters. It leaves
//   its role if a quorum has abandoned the leader, or has been reachable for Options::silence (PreVote).
//   With read-only mode it leaves after that time in any case, because only a server without a role serves readers.
// - A leader announces itself to absent members, because a member that was down may no longer know any of the others.
// - Serving voters exchange reports. If a voter's reports stop, we probe it, which also reconnects a broken link. So a
//   blocked election port is noticed before an election needs it.
// - ZooKeeper ends an election, or resends its vote, only after a quiet period. So a voter sends none of these polls to
//   a LOOKING ZooKeeper server, and only answers its notifications.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/election/voter.hpp"
#include "zab/events.hpp"
#include "zab/leader/leader.hpp"
#include "zab/learner/learner.hpp"
#include "zab/membership.hpp"
#include "zab/replica.hpp"
#include "zab/unreachable_winners.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zab {

/// Tracks which voters still support an election's winner that does not serve yet.
///
/// Why       Each voter ends an election on its own, from votes that may be stale. So a winner may wait for voters that
///           have started the next round or follow another server, and a voter may wait for a winner that never
///           considered itself elected. Until they are connected, both poll the others, and time out after a second
///           instead of init_limit.
/// Rules     A zabd server counts if it has recently reported that it follows the winner, or is the winner and leads. A
///           ZooKeeper server does not answer polls, so its vote in the deciding round counts until it sends another.
/// Effects   none. Time is an argument.
class WinnerSupport {
public:
    static constexpr Millis kPollInterval{200};

    /// `timeout`: how long an answer counts, and how long the first one may take.
    explicit WinnerSupport(Millis timeout) : timeout_(timeout) {}

    /// Records another server's notification. Call it in every phase.
    void on(Instant now, const ElectionMessage& message);
    /// Our election has ended.
    void begin(Instant now, ServerId winner, std::int64_t round);

    /// Whether to poll now. True at most every kPollInterval.
    [[nodiscard]] bool poll_due(Instant now);
    /// The others have had the time to answer.
    [[nodiscard]] bool due(Instant now) const { return now - begun_at_ > timeout_; }
    [[nodiscard]] std::set<ServerId> supporters(Instant now) const;
    /// The server answers our polls.
    [[nodiscard]] bool hears(Instant now, ServerId server) const;
    /// Judged by the server's last notification.
    [[nodiscard]] bool is_zabd(ServerId server) const;

private:
    struct LastMessage {
        Instant at{};
        bool zabd = false;
        bool decided = false;  // it follows or leads
        std::int64_t leader = 0;
        std::int64_t round = 0;
    };
    Millis timeout_;
    std::map<ServerId, LastMessage> last_messages_;
    ServerId winner_{};
    std::int64_t round_ = 0;
    Instant begun_at_{};
    Instant poll_at_{};
};

/// Decides whether an election could succeed, before a learner that misses its leader or a leader that misses its
/// quorum leaves its role. It has the purpose of Raft's pre-vote.
///
/// Why       A server that has lost power or its network closes no connection, and sync_limit expires only after many
///           seconds. But a learner that has not heard its leader for Options::silence may itself be partitioned. So it
///           polls all voters, and leaves at once only if a quorum misses the leader too. If it cannot even reach a
///           quorum, no election could succeed. Then it keeps its role, so that a stall does not cost an epoch.
/// Rules     A voter misses the leader if it says so, or if it follows another leader or none. An answer counts for
///           kFresh. ZooKeeper's servers do not answer: with too many of them, sync_limit decides.
/// Effects   none. Time is an argument.
class PreVote {
public:
    static constexpr Millis kPollInterval{100};
    static constexpr Millis kFresh{350};  // three polls, one of which may be late
    static_assert(kFresh > 3 * kPollInterval);

    PreVote(ServerId self, Membership membership) : self_(self), membership_(std::move(membership)) {}

    /// Records another server's notification.
    void on(Instant now, const ElectionMessage& message);
    /// Whether to poll now. True at most every kPollInterval.
    [[nodiscard]] bool poll_due(Instant now);
    /// Whether a quorum misses this leader, as we do. If we are the leader, or the whole network was just down, only
    /// voters that have already left it count, because the others may hear it again in a moment.
    [[nodiscard]] bool quorum_misses(Instant now, ServerId leader) const;
    /// For how long a quorum has been answering. Call it at every tick until contact_restored().
    [[nodiscard]] Millis quorum_reachable_for(Instant now);
    [[nodiscard]] Millis missed_for(Instant now) const { return polling_ ? now - polling_->begun_at : Millis(0); }
    void contact_restored() { polling_.reset(); }

private:
    struct Answer {
        Instant at{};
        std::optional<ServerId> follows;  // itself if it leads
        bool misses = false;
    };
    ServerId self_;
    Membership membership_;
    std::map<ServerId, Answer> answers_;  // of voters
    Instant poll_at_{};
    struct Polling {
        Instant begun_at;
        Instant answered_since;  // by a quorum, without a break
    };
    std::optional<Polling> polling_;
    std::optional<Instant> unreachable_at_;  // when a quorum last left our polls unanswered
};

class FailureDetector {
public:
    /// The arguments outlive this.
    FailureDetector(const Replica& replica, Voter& voter, UnreachableWinners& unreachable);

    /// Records another server's notification. Call it in every phase.
    void on(Instant now, const ElectionMessage& message);
    void on(const ElectionLink& link) {
        looking_zookeepers_.erase(link.peer);
        unreachable_.forget(link.peer);
    }
    /// Call it when the committed membership has changed.
    void update_members();
    /// Our election has ended.
    void begin(Instant now, ServerId winner);
    /// Call one of these at every tick. It returns why the role must end, or nullopt.
    [[nodiscard]] std::optional<std::string> check(Instant now, const Leader& leader, Outputs& out);
    [[nodiscard]] std::optional<std::string> check(Instant now, Learner& learner, Outputs& out);

    /// A notification or a report has come.
    void note_activity(ServerId server) { silent_rounds_.erase(server); }
    /// Call it once per kReportInterval.
    void probe_silent_voters(bool serving, Outputs& out);
    /// The voters that have been silent on the election port for 6 s. Empty while ZooKeeper is a member.
    [[nodiscard]] std::set<ServerId> unheard() const;

    /// Judged by the server's last notification.
    [[nodiscard]] bool is_zabd(ServerId server) const { return support_.is_zabd(server); }

private:
    void notify(std::vector<ServerId> servers, Voter::NotificationFlags flags, Outputs& out) const;
    void notify_absent_members(Instant now, const Learners& learners, Outputs& out);
    enum class Verdict : std::uint8_t { kStay, kLeaderAbandoned, kLinksDead, kReadOnly };
    [[nodiscard]] Verdict check_silence(Instant now, ServerId leader, bool partitioned, Outputs& out);
    /// Asks the voters among these servers, if it is time to. True: they have had the time to answer.
    [[nodiscard]] bool poll_support(std::vector<ServerId> servers, Outputs& out);

    const Replica& replica_;
    Voter& voter_;
    UnreachableWinners& unreachable_;
    PreVote pre_vote_;
    WinnerSupport support_;
    Instant notify_at_{};
    std::map<ServerId, std::uint64_t> silent_rounds_;
    std::set<ServerId> looking_zookeepers_;  // by the last message on the present link
};

}  // namespace zabd::zab
