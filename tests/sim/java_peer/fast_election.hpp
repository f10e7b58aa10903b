// ZooKeeper's fast leader election as its 3.8 servers carry it out: rounds of votes until a quorum agrees, and answers
// to servers that look for a leader while this one does not.
//
// Source    ZooKeeper's FastLeaderElection. Nothing of zab/election is used.
// Time      a choice is final after 200 ms without a new message. Without a choice the vote is sent to all again, at
//           intervals that double.
#pragma once

#include "base/ids.hpp"
#include "tests/sim/stage.hpp"
#include "wire/election_packets.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace zabd::sim {

class FastElection {
public:
    struct Around {
        Stage& stage;
        ServerId self{};
        std::set<ServerId> voters;
        std::string config_text;
        std::function<void(ServerId to, const wire::Notification&)> send;
        std::function<void(ServerId leader)> decided;
    };
    explicit FastElection(Around around) : around_(std::move(around)) {}

    /// Begins a round with a vote for this server.
    void look(Epoch current_epoch, Zxid last);
    /// This server has taken the role that follows from the choice, or has ended it.
    void set_state(wire::PeerState state) { state_ = state; }
    /// The role is established in that epoch.
    void established(Epoch epoch) { current_.epoch = epoch; }
    void hear(ServerId from, const wire::Notification& notification);
    /// The process has ended, and the number of the round is lost with it.
    void forget();

private:
    struct Vote {
        std::int64_t leader = 0;
        std::int64_t zxid = 0;
        std::int64_t epoch = 0;
        std::int64_t round = 0;
        wire::PeerState state = wire::PeerState::kLooking;
        std::int32_t version = 0;
    };
    using Votes = std::map<ServerId, Vote>;

    [[nodiscard]] static Vote vote_of(const wire::Notification& notification);
    [[nodiscard]] static bool beats(const Vote& one, const Vote& other);
    [[nodiscard]] static bool same(const Vote& one, const Vote& other);
    [[nodiscard]] bool quorum_for(const Votes& votes, const Vote& vote) const;
    [[nodiscard]] bool leader_answers(const Votes& votes, const Vote& vote) const;
    [[nodiscard]] bool is_voter(std::int64_t server) const;

    void take(ServerId from, const wire::Notification& notification);
    void handle_looking(ServerId from, const Vote& vote, std::int64_t zxid);
    void handle_decided(ServerId from, Vote vote);
    void answer(ServerId to, const Vote& vote);
    void send_all();
    void wait(Duration time);
    void on_silence();
    void decide(const Vote& vote);

    Around around_;
    wire::PeerState state_ = wire::PeerState::kLooking;
    bool looking_ = false;
    std::int64_t round_ = 0;
    Vote initial_;
    Vote proposal_;
    Vote current_;  // the last decision
    Votes received_;
    Votes outside_;  // of servers that do not look for a leader
    bool final_ = false;
    Duration patience_{0};
    std::uint64_t timer_ = 0;
};

}  // namespace zabd::sim
