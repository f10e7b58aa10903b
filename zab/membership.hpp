// The members of the ensemble, and which sets of voters are a quorum.
//
// Rules     A quorum is more than half of the voters. With groups it is more than half of the groups that have any
//           weight, and in each of these more than half of its weight. A standalone server is an ensemble of one voter.
// Use       Always ask this object for a quorum; never compare counts.
// Source    ZooKeeper's QuorumVerifier.
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace zabd::zab {

/// "server=2", for messages.
[[nodiscard]] std::string server_name(ServerId server);
/// Why a peer of an old release is refused, with the remedy. Continues a sentence that begins with the server's name.
[[nodiscard]] std::string too_old_text(bool is_zabd);

class Membership {
public:
    /// Quorums are majorities of `voters`, of which there is at least one.
    explicit Membership(std::set<ServerId> voters, std::set<ServerId> observers = {});

    /// Every voter is in exactly one group. A voter missing in `weights` has weight 1. The sum of weights is above 0.
    Membership(const std::map<ServerId, std::int64_t>& group_of_voter, const std::map<ServerId, std::int64_t>& weights,
               std::set<ServerId> observers = {});

    /// The joint configuration: it has the members of both, and needs a quorum of each.
    static Membership joint(const Membership& one, const Membership& other);

    [[nodiscard]] const std::set<ServerId>& voters() const { return voters_; }
    [[nodiscard]] const std::set<ServerId>& observers() const { return observers_; }
    [[nodiscard]] bool votes(ServerId server) const { return voters_.contains(server); }
    /// A voter whose weight is not 0.
    [[nodiscard]] bool may_lead(ServerId server) const;
    /// Servers that are not voters do not count.
    [[nodiscard]] bool has_quorum(const std::set<ServerId>& servers) const;
    /// The highest zxid that a quorum has on disk. `durable`: how far each voter's log is durable; absent: not at all.
    [[nodiscard]] Zxid committed(const std::map<ServerId, Zxid>& durable) const;
    /// Quorums are plain majorities.
    [[nodiscard]] bool is_majority() const { return groups_.empty() && parts_.empty(); }
    /// Whether the same sets of voters are quorums in both. Observers may differ.
    [[nodiscard]] bool has_quorums_of(const Membership& other) const {
        return voters_ == other.voters_ && groups_ == other.groups_;
    }

private:
    struct Group {
        std::map<ServerId, std::int64_t> weights;
        std::int64_t weight = 0;  // sum of `weights`
        friend bool operator==(const Group&, const Group&) = default;
    };
    std::set<ServerId> voters_;
    std::set<ServerId> observers_;
    std::map<std::int64_t, Group> groups_;  // empty: a quorum is a majority
    std::vector<Membership> parts_;         // of a joint membership
};

}  // namespace zabd::zab
