// What a server that has a role asks the other members on the election port, and what it concludes from their answers.
//
// Backing   From the end of our election until the connections that it should lead to, we ask whether the others stand
//           behind its winner. If too few do, the role ends (failure_detector.hpp).
// Silence   A learner that misses its leader and a leader that misses its quorum ask the voters. They leave their role
//           if a quorum has given the leader up, or has been answering for Options::silence (failure_detector.hpp).
// Absent    A leader tells absent members where it is, because one that was away may know none of the others any more.
// Unheard   Voters that serve send each other reports. If those of one stay out, we call it, which also renews a broken
//           link. So a blocked election port shows before an election needs it.
// ZooKeeper ends an election, or repeats its vote, only after a silence. So one that looks for a leader hears none of this
//           from a voter. It gets answers to its own notifications.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/election/voter.hpp"
#include "zab/events.hpp"
#include "zab/leader/leader.hpp"
#include "zab/learner/learner.hpp"
#include "zab/membership.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zab {

/// Which voters still stand behind a server that was elected and does not serve yet.
///
/// Why       an election ends at each voter by itself, from votes that may be out of date. So a winner may wait for voters
///           that have begun the next round or follow another server, and a voter for a winner that never took itself for
///           one. Until they are connected, both ask the others, and give up after a second instead of init_limit.
/// Counting  a zabd server counts if it has lately said that it follows that server, or leads. A ZooKeeper server does not
///           answer, so its vote in the deciding round counts until it says something else.
/// Effects   none. Time is an argument.
class WinnerSupport {
public:
    static constexpr Millis kPollInterval{200};

    /// `timeout`: how long an answer counts, and how long the first one may take.
    explicit WinnerSupport(Millis timeout) : timeout_(timeout) {}

    /// What another server says about itself, at any time.
    void on(Instant now, const ElectionMessage& message);
    /// Our election has ended.
    void begin(Instant now, ServerId winner, std::int64_t round);

    /// Whether to ask now. True at most every kPollInterval.
    [[nodiscard]] bool asks(Instant now);
    /// The others have had the time to answer.
    [[nodiscard]] bool due(Instant now) const { return now - begun_at_ > timeout_; }
    [[nodiscard]] std::set<ServerId> supporters(Instant now) const;
    /// By its last message.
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
    Instant ask_at_{};
};

/// Whether a server that misses its leader, or a leader that misses its quorum, can gain anything by leaving its role.
///
/// Why       a server whose machine has stopped, or whose cable is cut, closes no connection. sync_limit notices it after
///           many seconds. A learner that has not heard its leader for Options::silence may itself be the one that is cut
///           off, so it asks all voters, and leaves the leader at once only if a quorum misses it too. If it does not
///           even reach a quorum, no election could succeed. So it stays, and a stall costs no epoch.
/// Counting  a voter misses the leader if it says so, or if it follows another leader or none. An answer counts for
///           kFresh. ZooKeeper's servers and older versions do not answer: with too many of them, sync_limit decides.
/// Effects   none. Time is an argument.
class PreVote {
public:
    static constexpr Millis kPollInterval{100};
    static constexpr Millis kFresh{350};  // three questions, one of which may be late

    PreVote(ServerId self, Membership membership) : self_(self), membership_(std::move(membership)) {}

    /// What another server says about itself.
    void on(Instant now, const ElectionMessage& message);
    /// Whether to ask now. True at most every kPollInterval.
    [[nodiscard]] bool asks(Instant now);
    /// We miss this leader. Does a quorum, too? Only voters that have left it count if we are the leader, or after
    /// an outage of the whole network: then the others may hear it again in a moment.
    [[nodiscard]] bool by_quorum(Instant now, ServerId leader) const;
    /// For how long a quorum has been answering. Call it at every tick until contact_restored().
    [[nodiscard]] Millis quorum_reachable_for(Instant now);
    [[nodiscard]] Millis missed_for(Instant now) const { return reach_ ? now - reach_->asked_since : Millis(0); }
    void contact_restored() { reach_.reset(); }

private:
    struct Answer {
        Instant at{};
        std::optional<ServerId> follows;  // itself if it leads
        bool misses = false;
    };
    ServerId self_;
    Membership membership_;
    std::map<ServerId, Answer> answers_;  // of voters
    Instant ask_at_{};
    struct Reach {
        Instant asked_since;
        Instant answered_since;  // by a quorum, without a break
    };
    std::optional<Reach> reach_;
    std::optional<Instant> unreachable_at_;  // when a quorum last left our questions unanswered
};

class FailureDetector {
public:
    /// The arguments outlive this.
    FailureDetector(const Replica& replica, Voter& voter);

    /// What another server says about itself, at any time.
    void on(Instant now, const ElectionMessage& message);
    void on(const ElectionLink& link) { looking_zookeepers_.erase(link.peer); }
    /// The committed members are others now.
    void update_members();
    /// Our election has ended.
    void begin(Instant now, ServerId winner);
    /// At every tick. They return why the role must end; nullopt: it goes on.
    [[nodiscard]] std::optional<std::string> check(Instant now, const Leader& leader, Outputs& out);
    [[nodiscard]] std::optional<std::string> check(Instant now, Learner& learner, Outputs& out);

    /// A notification or a report has come.
    void note_activity(ServerId server) { silent_rounds_.erase(server); }
    /// In each kReportInterval.
    void probe_silent_voters(bool serving, Outputs& out);
    [[nodiscard]] std::set<ServerId> unheard() const;

    /// By its last message.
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
    PreVote pre_vote_;
    WinnerSupport support_;
    Instant notify_at_{};
    std::map<ServerId, std::uint64_t> silent_rounds_;
    std::set<ServerId> looking_zookeepers_;  // by the last message on the present link
};

}  // namespace zabd::zab
