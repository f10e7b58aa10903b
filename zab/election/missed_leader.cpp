#include "zab/election/missed_leader.hpp"

#include <set>

namespace zabd::zab {

void MissedLeader::on(Instant now, const ElectionMessage& message) {
    if (!membership_.votes(message.from)) return;
    const auto& said = message.notification;
    const bool settled = said.state == wire::PeerState::kFollowing || said.state == wire::PeerState::kLeading;
    const bool misses = said.zabd && said.zabd->misses_leader;
    answers_[message.from] = {now, settled && !misses ? server_id(said.leader) : std::nullopt};
}

bool MissedLeader::asks(Instant now) {
    if (now < ask_at_) return false;
    ask_at_ = now + kAskEvery;
    return true;
}

bool MissedLeader::by_quorum(Instant now, ServerId leader) const {
    std::set<ServerId> without{self_};
    for (const auto& [voter, answer] : answers_)
        if (now - answer.at <= kFresh && answer.hears != leader) without.insert(voter);
    return membership_.has_quorum(without);
}

}  // namespace zabd::zab
