// The votes that a server has heard, and the round that they belong to.
//
// - A vote counts only in the round in which it was cast. When we begin a round or join a newer one, all votes are
//   discarded. Rounds only grow, except that we adopt the round of a quorum that has a leader already.
// - Voters that follow or lead are settled. They are tracked separately, whatever their round: a running ensemble
//   elected its leader in rounds that we may have missed.
// - For each voter with a history we keep the last round in which it was LOOKING. It is a candidate only in that round.
//
// Effects   none. The caller checks for a quorum.
#pragma once

#include "base/ids.hpp"
#include "wire/election_packets.hpp"
#include "zab/election/bootstrap.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace zabd::zab {

struct PeerVote {
    Vote vote;
    std::int64_t round = 0;
    wire::PeerState state = wire::PeerState::kLooking;
};

class Tally {
public:
    using Votes = std::map<ServerId, PeerVote>;
    enum class Among : std::uint8_t { kRound, kSettled };

    void begin_round();
    /// Another voter is in a newer round.
    void join_round(std::int64_t round);
    /// A quorum has decided in that round, and we decide with it. Do not ask voters_for() until the next round begins.
    void adopt_round(std::int64_t round) { round_ = round; }

    /// The vote is of this round. It replaces the voter's earlier one.
    void count(ServerId voter, const PeerVote& vote);
    void withdraw(ServerId voter) { votes_.erase(voter); }
    void clear_votes() { votes_.clear(); }
    void note_settled(ServerId voter, const PeerVote& vote);
    void clear_settled() { settled_.clear(); }
    /// Records from the voter's own notification that it is a candidate.
    void note_looking(ServerId voter, const wire::Notification& received);
    /// The voter has timed out: drops its vote and its candidacy.
    void forget(ServerId voter);

    [[nodiscard]] std::int64_t round() const { return round_; }
    /// The votes of this round, ours included if it counts.
    [[nodiscard]] const Votes& votes() const { return votes_; }
    [[nodiscard]] std::set<ServerId> voters_for(const Vote& vote) const;
    /// The voters that have the same leader as `peer`, which follows or leads.
    [[nodiscard]] std::set<ServerId> agreeing(Among among, const PeerVote& peer) const;
    [[nodiscard]] bool says_it_leads(Among among, ServerId voter) const;
    [[nodiscard]] std::optional<std::int64_t> looked_in(ServerId voter) const;
    [[nodiscard]] std::vector<ServerId> candidates() const;

private:
    [[nodiscard]] const Votes& of(Among among) const { return among == Among::kRound ? votes_ : settled_; }

    std::int64_t round_ = 0;
    Votes votes_;
    Votes settled_;
    std::map<ServerId, std::int64_t> looked_in_;
};

}  // namespace zabd::zab
