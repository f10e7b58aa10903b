#include "zab/election/tally.hpp"

#include "base/assert.hpp"

#include <limits>

namespace zabd::zab {

using wire::PeerState;

void Tally::begin_round() {
    if (round_ < std::numeric_limits<std::int64_t>::max()) ++round_;  // a peer may have sent any number
    votes_.clear();
    settled_.clear();
}

void Tally::join_round(std::int64_t round) {
    ZABD_ASSERT(round > round_);
    round_ = round;
    votes_.clear();
}

void Tally::count(ServerId voter, const PeerVote& vote) {
    ZABD_ASSERT(vote.round == round_);
    ZABD_ASSERT(vote.state != PeerState::kObserving);
    votes_[voter] = vote;
}

void Tally::note_settled(ServerId voter, const PeerVote& vote) {
    ZABD_ASSERT(vote.state != PeerState::kLooking);
    ZABD_ASSERT(server_id(vote.vote.leader));
    settled_[voter] = vote;
}

/// A voter that lost its history must not be elected any more, whatever others remember of it.
void Tally::note_looking(ServerId voter, const wire::Notification& received) {
    if (received.zxid == -1) {
        looked_in_.erase(voter);
    } else {
        looked_in_[voter] = received.round;
    }
}

void Tally::forget(ServerId voter) {
    votes_.erase(voter);
    looked_in_.erase(voter);
}

std::set<ServerId> Tally::voters_for(const Vote& vote) const {
    std::set<ServerId> servers;
    for (const auto& [server, heard] : votes_) {
        ZABD_ASSERT(heard.round == round_);
        if (heard.vote == vote) servers.insert(server);
    }
    return servers;
}

std::set<ServerId> Tally::agreeing(Among among, const PeerVote& peer) const {
    ZABD_ASSERT(among == Among::kSettled || peer.round == round_);
    std::set<ServerId> servers;
    for (const auto& [server, other] : of(among)) {
        const bool same = other.state == PeerState::kLooking
                              ? other.vote == peer.vote && other.round == peer.round
                              : other.vote.leader == peer.vote.leader &&
                                    (among == Among::kRound || other.vote.epoch == peer.vote.epoch);
        if (same) servers.insert(server);
    }
    return servers;
}

bool Tally::says_it_leads(Among among, ServerId voter) const {
    const auto found = of(among).find(voter);
    return found != of(among).end() && found->second.state == PeerState::kLeading;
}

std::optional<std::int64_t> Tally::looked_in(ServerId voter) const {
    const auto found = looked_in_.find(voter);
    return found == looked_in_.end() ? std::nullopt : std::optional(found->second);
}

std::vector<ServerId> Tally::candidates() const {
    std::vector<ServerId> voters;
    voters.reserve(looked_in_.size());
    for (const auto& [voter, last_round] : looked_in_) voters.push_back(voter);
    return voters;
}

}  // namespace zabd::zab
