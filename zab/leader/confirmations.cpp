#include "zab/leader/confirmations.hpp"

#include "zab/events.hpp"

#include <set>

namespace zabd::zab {

std::uint64_t Confirmations::Request::first_ping(LinkId link) const {
    const auto before = pings_before.find(link);
    return before == pings_before.end() ? 1 : before->second + 1;
}

void Confirmations::request(LinkId asker, Outputs& out) {
    auto& request = waiting_[asker].emplace_back(Request{{asker, replica_.committed()}, {}});
    for (const auto& [link, learner] : learners_) request.pings_before[link] = learner.liveness().pings_sent();
    if (has_quorum(request)) return check(out);
    ping_voters(request, out);
}

void Confirmations::check(Outputs& out) {
    if (stopped_) return;
    for (auto& [asker, requests] : waiting_)
        for (; !requests.empty() && has_quorum(requests.front()); requests.pop_front())
            out.emplace_back(requests.front().answer);
}

void Confirmations::include_newcomers(Outputs& out) {
    for (const auto& [asker, requests] : waiting_)
        if (!requests.empty()) ping_voters(requests.back(), out);
}

void Confirmations::ping_voters(const Request& request, Outputs& out) {
    for (auto& [link, learner] : learners_) {
        const bool needed = learner.up_to_date() && learner.votes() && link != request.answer.asker;
        if (needed && learner.liveness().pings_sent() < request.first_ping(link)) learner.ping(out);
    }
}

bool Confirmations::has_quorum(const Request& request) const {
    std::set<ServerId> following{replica_.options().self};
    for (const auto& [link, learner] : learners_) {
        const bool follows = link == request.answer.asker || learner.liveness().has_answered(request.first_ping(link));
        if (follows && learner.up_to_date() && learner.votes()) following.insert(learner.server());
    }
    return replica_.members().joint().has_quorum(following);
}

}  // namespace zabd::zab
