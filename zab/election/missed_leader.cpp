#include "zab/election/missed_leader.hpp"

#include <set>

namespace zabd::zab {

void PreVote::on(Instant now, const ElectionMessage& message) {
    if (!membership_.votes(message.from)) return;
    const auto& received = message.notification;
    const bool settled = received.state == wire::PeerState::kFollowing || received.state == wire::PeerState::kLeading;
    const bool misses = received.zabd && received.zabd->misses_leader;
    answers_[message.from] = {now, settled ? server_id(received.leader) : std::nullopt, misses};
}

bool PreVote::asks(Instant now) {
    if (now < ask_at_) return false;
    ask_at_ = now + kPollInterval;
    return true;
}

bool PreVote::by_quorum(Instant now, ServerId leader) const {
    const bool outage = unreachable_at_ && now - *unreachable_at_ <= 2 * kFresh;
    const bool missing_counts = leader != self_ && !outage;
    std::set<ServerId> without{self_};
    for (const auto& [voter, answer] : answers_)
        if (now - answer.at <= kFresh && (answer.follows != leader || (answer.misses && missing_counts)))
            without.insert(voter);
    return membership_.has_quorum(without);
}

Millis PreVote::quorum_reachable_for(Instant now) {
    std::set<ServerId> reachable{self_};
    for (const auto& [voter, answer] : answers_)
        if (now - answer.at <= kFresh) reachable.insert(voter);
    if (!reach_) reach_ = {now, now};
    if (membership_.has_quorum(reachable)) return now - reach_->answered_since;
    if (now - reach_->asked_since > kFresh) unreachable_at_ = now;
    reach_->answered_since = now;
    return Millis(0);
}

}  // namespace zabd::zab
