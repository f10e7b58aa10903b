// Leader: changes of the members.
#include "base/text.hpp"
#include "wire/jute.hpp"
#include "zab/leader/leader.hpp"

#include <utility>

namespace zabd::zab {

using wire::PacketType;

// --- before a change -------------------------------------------------------------------------------------------------

/// Members from a file have version 0, and the files of servers may differ. The first leader's get a version, and win.
void Leader::announce_first_version(Outputs& out) {
    if (members().fixed() || members().latest().version() != Zxid{}) return;
    replica_.members().announce(members().first_version(start_of(epoch_)));
    replica_.save_members(out);
}

std::string Leader::why_unable(Instant now, const Membership& next) const {
    std::set<ServerId> ready;
    std::string reasons;
    for (const auto voter : next.voters()) {
        if (const auto why = why_not_ready(now, voter); why.empty()) {
            ready.insert(voter);
        } else {
            reasons += (reasons.empty() ? "" : ", ") + server_name(voter) + " " + why;
        }
    }
    return next.has_quorum(ready) ? "" : reasons;
}

/// Why the server would not acknowledge a proposal soon; empty: it would.
std::string Leader::why_not_ready(Instant now, ServerId server) const {
    if (server == self()) return "";
    for (const auto& [link, learner] : learners_) {
        if (learner.phase == LearnerPhase::kNew || learner.server != server) continue;
        if (learner.phase != LearnerPhase::kUpToDate) return "is still synchronising";
        if (!hears(learner, now, replica_.ticks(2))) return "is silent";
        if (learner.observes && !learner.reconfigures) return "is a ZooKeeper observer, which acknowledges nothing";
        const bool slow =
            !learner.observes && learner.acked < learner.cursor && now - learner.acked_at > replica_.ticks(2);
        if (slow || learner.reading != 0) return "lags at " + hex(learner.observes ? learner.cursor : learner.acked);
        return "";
    }
    return "is not connected";
}

std::optional<ServerId> Leader::learner_with_fixed_members() const {
    for (const auto& [link, learner] : learners_)
        if (learner.zabd && !learner.reconfigures) return learner.server;
    return std::nullopt;
}

std::vector<ServerId> Leader::absent() const {
    auto servers = membership().voters();
    servers.insert(membership().observers().begin(), membership().observers().end());
    servers.erase(self());
    for (const auto& [link, learner] : learners_)
        if (learner.phase != LearnerPhase::kNew) servers.erase(learner.server);
    return {servers.begin(), servers.end()};
}

// --- the roles of learners -------------------------------------------------------------------------------------------

void Leader::follow_members(Instant now) {
    for (auto& [link, learner] : learners_)
        if (learner.phase != LearnerPhase::kNew) set_role(now, learner);
}

/// A follower that loses its vote goes on getting proposals, and its ACKs do not count.
void Leader::set_role(Instant now, Learner& learner) {
    const bool voter = membership().votes(learner.server);
    if (voter && learner.reconfigures && std::exchange(learner.observes, false)) learner.acked_at = now;
    learner.votes = voter && !learner.observes;
    if (learner.votes && learner.phase == LearnerPhase::kUpToDate) durable_[learner.server] = learner.acked;
}

bool Leader::is_observer(const Learner& learner) const {
    return learner.observes || membership().observers().contains(learner.server);
}

/// A learner must know that a change is committed before it acknowledges a later transaction. Between NEWLEADER and
/// UPTODATE it gets no COMMITs, so it gets no change there either.
bool Leader::waits_for_change(const Learner& learner) const {
    if (learner.phase == LearnerPhase::kUpToDate || !established()) return false;
    if (learner.phase == LearnerPhase::kCatchingUp) return members().proposed().has_value();
    return learner.members_sent != members().latest().version();
}

// --- the commit of a change ------------------------------------------------------------------------------------------

/// A quorum of the new members has our whole history, so one of them can lead if we may not.
void Leader::activate(Instant now, Outputs& out) {
    follow_members(now);
    if (all_are_zabd()) set_mixed(false, out);
    auto& designated = changes_[members().committed().version()] = self();
    if (!removed()) return;
    priority_wanted_ = 0;
    designated = best_successor().value_or(self());  // if all disks are full, an election decides
}

std::optional<ServerId> Leader::designated() const {
    if (changes_.empty() || changes_.rbegin()->second == self()) return std::nullopt;
    return changes_.rbegin()->second;
}

void Leader::send_commit(const Learner& learner, Zxid zxid, Outputs& out) const {
    const auto change = changes_.find(zxid);
    if (change == changes_.end() || learner.phase != LearnerPhase::kUpToDate)
        return send(learner, PacketType::kCommit, zxid, {}, out);
    const auto data = wire::encoded(static_cast<std::int64_t>(change->second));
    send(learner, PacketType::kCommitAndActivate, zxid, Bytes::copy_of(data), out);
}

void Leader::send_inform(const Learner& learner, Zxid zxid, Bytes txn, Outputs& out) const {
    const auto change = changes_.find(zxid);
    if (change == changes_.end()) return send(learner, PacketType::kInform, zxid, std::move(txn), out);
    const auto data = wire::encoded(static_cast<std::int64_t>(change->second)).append(txn.view());
    send(learner, PacketType::kInformAndActivate, zxid, Bytes::copy_of(data), out);
}

/// Before a snapshot, which hides the changes in it, and before NEWLEADER.
void Leader::send_members(const Learner& learner, Outputs& out) const {
    if (learner.reconfigures && !members().fixed())
        send(learner, PacketType::kMembers, Zxid{}, Bytes::copy_of(members().committed().text), out);
}

}  // namespace zabd::zab
