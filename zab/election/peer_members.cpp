#include "zab/election/peer_members.hpp"

#include "wire/server_lines.hpp"
#include "zab/configuration.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace zabd::zab {
namespace {

std::set<ServerId> only_in(const Membership& one, const Membership& other) {
    std::set<ServerId> voters;
    std::ranges::set_difference(one.voters(), other.voters(), std::inserter(voters, voters.end()));
    return voters;
}

bool differ_by_one_voter(const Membership& one, const Membership& other) {
    return only_in(one, other).size() + only_in(other, one).size() == 1 && one.is_majority() && other.is_majority();
}

}  // namespace

void PeerMembers::on(Instant now, const ElectionMessage& message, std::string_view config_text) {
    const auto& received = message.notification;
    lists_.erase(message.from);
    empty_.erase(message.from);
    if (received.zxid == -1 && received.epoch == 0) empty_.insert(message.from);
    if (!ours_.votes(message.from) || received.config == config_text) return;
    auto theirs = quorums_of(wire::readable_server_lines(received.config));
    if (!theirs || theirs->has_quorums_of(ours_)) return;
    // A server that it does not list hears it only in answers, and these may all come after its decision.
    const bool leaderless = received.zabd ? !received.zabd->established : received.state == wire::PeerState::kLooking;
    const bool looks = leaderless && received.zxid >= 0;
    const bool leads = received.state == wire::PeerState::kLeading;
    lists_.emplace(message.from, List{std::move(*theirs), received.zabd.has_value(), leads,
                                      looks ? std::optional(now) : std::nullopt});
}

bool PeerMembers::elect(const std::set<ServerId>& voters, ServerId leader) const {
    if (const auto found = lists_.find(leader); found != lists_.end()) {
        const auto& theirs = found->second.members;
        if (differ_by_one_voter(ours_, theirs)) {
            auto supporters = voters;
            if (found->second.leads) supporters.merge(only_in(theirs, ours_));
            return theirs.has_quorum(supporters) || ours_.has_quorum(voters);
        }
        const bool unknown = !theirs.votes(self_) && !theirs.observers().contains(self_);
        if (unknown && ours_.votes(self_) && found->second.zabd) return false;
    }
    const auto elects_without_newcomer = [&](ServerId voter) {
        const auto found = lists_.find(voter);
        if (found == lists_.end() || !differ_by_one_voter(ours_, found->second.members)) return false;
        const auto extra = only_in(ours_, found->second.members);
        return !extra.empty() && empty_.contains(*extra.begin()) && found->second.members.has_quorum(voters);
    };
    return ours_.has_quorum(voters) || std::ranges::any_of(voters, elects_without_newcomer);
}

bool PeerMembers::omits_us(ServerId voter) const {
    const auto found = lists_.find(voter);
    return found != lists_.end() && !found->second.members.votes(self_);
}

std::set<ServerId> PeerMembers::unlisted(Instant since) const {
    std::set<ServerId> servers;
    for (const auto& [voter, list] : lists_)
        if (list.looked_at >= since && differ_by_one_voter(ours_, list.members))
            servers.merge(only_in(ours_, list.members));
    return servers;
}

}  // namespace zabd::zab
