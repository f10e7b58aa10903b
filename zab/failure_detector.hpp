// What a server that has a role asks the other members on the election port, and what it concludes from their answers.
//
// Backing   From the end of our election until the connections that it should lead to, we ask whether the others stand
//           behind its winner. If too few do, the role ends (backing.hpp).
// Silence   A learner that misses its leader and a leader that misses its quorum ask the voters. They leave their role
//           if a quorum has given the leader up, or has been answering for Options::silence (missed_leader.hpp).
// Absent    A leader tells absent members where it is, because one that was away may know none of the others any more.
// Unheard   Voters that serve send each other reports. If those of one stay out, we call it, which also renews a broken
//           link. So a blocked election port shows before an election needs it.
// ZooKeeper ends an election, or repeats its vote, only after a silence. So one that looks for a leader hears none of this
//           from a voter. It gets answers to its own notifications.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/election/backing.hpp"
#include "zab/election/missed_leader.hpp"
#include "zab/election/voter.hpp"
#include "zab/events.hpp"
#include "zab/leader/leader.hpp"
#include "zab/learner/learner.hpp"
#include "zab/replica.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace zabd::zab {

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
