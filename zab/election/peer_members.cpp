#include "zab/election/peer_members.hpp"

#include "wire/server_lines.hpp"
#include "zab/configuration.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace zabd::zab {
namespace {

bool differ_by_one_voter(const Membership& one, const Membership& other) {
    std::vector<ServerId> difference;
    std::ranges::set_symmetric_difference(one.voters(), other.voters(), std::back_inserter(difference));
    return difference.size() == 1 && one.is_majority() && other.is_majority();
}

}  // namespace

void PeerMembers::on(Instant now, const ElectionMessage& message, std::string_view config_text) {
    const auto& received = message.notification;
    lists_.erase(message.from);
    if (!ours_.votes(message.from) || received.config == config_text) return;
    auto theirs = quorums_of(wire::readable_server_lines(received.config));
    if (!theirs || theirs->has_quorums_of(ours_)) return;
    // A server that it does not list hears it only in answers, and these may all come after its decision.
    const bool leaderless = received.zabd ? !received.zabd->established : received.state == wire::PeerState::kLooking;
    const bool looks = leaderless && received.zxid >= 0;
    lists_.emplace(message.from,
                   List{std::move(*theirs), received.zabd.has_value(), looks ? std::optional(now) : std::nullopt});
}

bool PeerMembers::elect(const std::set<ServerId>& voters, ServerId leader) const {
    if (const auto found = lists_.find(leader); found != lists_.end()) {
        const auto& theirs = found->second.members;
        if (differ_by_one_voter(ours_, theirs)) return theirs.has_quorum(voters) || ours_.has_quorum(voters);
        const bool unknown = !theirs.votes(self_) && !theirs.observers().contains(self_);
        if (unknown && ours_.votes(self_) && found->second.zabd) return false;
    }
    return ours_.has_quorum(voters);
}

bool PeerMembers::omits_us(ServerId voter) const {
    const auto found = lists_.find(voter);
    return found != lists_.end() && !found->second.members.votes(self_);
}

std::set<ServerId> PeerMembers::unlisted(Instant since) const {
    std::set<ServerId> servers;
    for (const auto& [voter, list] : lists_)
        if (list.looked_at >= since && differ_by_one_voter(ours_, list.members))
            std::ranges::set_difference(ours_.voters(), list.members.voters(), std::inserter(servers, servers.end()));
    return servers;
}

}  // namespace zabd::zab
