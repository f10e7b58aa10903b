#include "ops/health.hpp"

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <set>
#include <utility>

namespace zabd::ops {
namespace {

constexpr std::size_t kNamesMax = 5;

using Servers = std::set<ServerId>;
using enum MemberHealth;
using Level = EnsembleHealth::Level;

/// "server 3", "servers 3 and 4", "servers 1, 2, 3, 4, 5 and 9 more".
std::string names_of(const Servers& servers) {
    std::string text = servers.size() == 1 ? "server " : "servers ";
    std::size_t named = 0;
    for (const auto server : servers) {
        if (named == kNamesMax && servers.size() > kNamesMax + 1)
            return text + " and " + std::to_string(servers.size() - named) + " more";
        if (named != 0) text += named + 1 == servers.size() ? " and " : ", ";
        text += std::to_string(static_cast<std::uint32_t>(server));
        ++named;
    }
    return text;
}

/// The members by their state.
class MembersByHealth {
public:
    MembersByHealth(const zab::Membership& membership, const std::map<ServerId, MemberHealth>& members) {
        for (const auto* part : {&membership.voters(), &membership.observers()}) {
            for (const auto server : *part) {
                const auto found = members.find(server);
                by_health_[found == members.end() ? kUnknown : found->second].insert(server);
            }
        }
    }

    [[nodiscard]] Servers in(std::initializer_list<MemberHealth> states) const {
        Servers servers;
        for (const auto state : states) {
            if (const auto found = by_health_.find(state); found != by_health_.end())
                servers.insert(found->second.begin(), found->second.end());
        }
        return servers;
    }

    /// "server 3 is unreachable, servers 4 and 5 do not serve"; empty if no member is in one of `states`.
    [[nodiscard]] std::string problems(std::initializer_list<MemberHealth> states) const {
        std::string text;
        for (const auto state : states) {
            const auto servers = in({state});
            if (servers.empty()) continue;
            if (!text.empty()) text += ", ";
            const bool one = servers.size() == 1;
            if (state == kUnreachable) text += names_of(servers) + (one ? " is unreachable" : " are unreachable");
            if (state == kNotServing) text += names_of(servers) + (one ? " does not serve" : " do not serve");
            if (state == kUnknown) text += "the state of " + names_of(servers) + " is unknown";
        }
        return text;
    }

private:
    std::map<MemberHealth, Servers> by_health_;
};

/// Describes the effect of losing one of `servers`, which form a quorum; empty if writes continue. With weights and
/// groups, the effect may depend on which server is lost.
std::string effect_of_a_loss(const zab::Membership& membership, const Servers& servers) {
    const auto needed = [&](ServerId voter) {
        auto others = servers;
        others.erase(voter);
        return !membership.has_quorum(others);
    };
    Servers voters;
    std::ranges::set_intersection(servers, membership.voters(), std::inserter(voters, voters.end()));
    const auto count = static_cast<std::size_t>(std::ranges::count_if(voters, needed));
    if (count == 0) return {};
    return count == voters.size() ? " loss stops writes" : " loss can stop writes";
}

EnsembleHealth without_quorum(const zab::Membership& membership, const MembersByHealth& by_health) {
    const auto others = by_health.problems({kUnreachable, kUnknown});
    std::string text = membership.has_quorum(by_health.in({kNotServing})) ? "no leader yet: writes wait for an election"
                                                                          : "no quorum: writes are refused";
    if (!others.empty()) text += ", " + others;
    return {Level::kCritical, std::move(text)};
}

}  // namespace

EnsembleHealth ensemble_health(const zab::Membership& membership, const std::map<ServerId, MemberHealth>& members) {
    const MembersByHealth by_health(membership, members);
    const auto serving = by_health.in({kServes});
    if (serving.empty()) return without_quorum(membership, by_health);

    const auto possible = by_health.in({kServes, kUnknown});
    const auto size = membership.voters().size() + membership.observers().size();
    auto problems = by_health.problems({kUnreachable, kNotServing, kUnknown});
    // A server serves only with a quorum. So either the quorum has just been lost and this server does not know it yet,
    // or the others cannot be reached from here although they serve.
    if (!membership.has_quorum(possible)) return {Level::kWarning, problems + ": writes may wait"};

    const auto loss = effect_of_a_loss(membership, possible);
    if (!problems.empty())
        return {Level::kWarning, problems + (loss.empty() ? ": writes continue" : ": one more" + loss)};
    if (size == 1) return {Level::kOk, "the only server of the ensemble serves"};
    return {Level::kOk, "all " + std::to_string(size) + " servers serve" + (loss.empty() ? "" : ": one" + loss)};
}

}  // namespace zabd::ops
