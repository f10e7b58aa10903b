#include "zab/leader/confirmations.hpp"

#include "base/assert.hpp"
#include "zab/events.hpp"

#include <set>
#include <utility>

namespace zabd::zab {

void Confirmations::request(Outputs& out) {
    ++to_confirm_;
    if (confirming_ == 0) begin_round(out);
}

void Confirmations::begin_round(Outputs& out) {
    ZABD_ASSERT(confirming_ == 0);
    confirming_ = std::exchange(to_confirm_, 0);
    round_.clear();
    if (confirming_ == 0) return;
    for (auto& [link, learner] : learners_) {
        if (!learner.up_to_date() || !learner.votes()) continue;
        learner.ping(out);
        round_[link] = learner.liveness().pings_sent();
        ZABD_ASSERT(!learner.liveness().has_answered(round_[link]));  // no earlier answer counts
    }
    check(out);
}

void Confirmations::check(Outputs& out) {
    ZABD_ASSERT(confirming_ != 0 || to_confirm_ == 0);  // no request waits without a round
    if (confirming_ == 0 || stopped_) return;
    std::set<ServerId> confirmed{replica_.options().self};
    for (const auto& [link, ping] : round_) {
        const auto* learner = learners_.find(link);
        ZABD_ASSERT(learner != nullptr);
        if (learner->liveness().has_answered(ping)) confirmed.insert(learner->server());
    }
    if (!replica_.members().joint().has_quorum(confirmed)) return;
    for (auto left = std::exchange(confirming_, 0); left > 0; --left) out.emplace_back(Confirmed{});
    begin_round(out);
}

void Confirmations::include_newcomers(Outputs& out) {
    if (confirming_ == 0 || round_.size() >= learners_.synced(false)) return;
    to_confirm_ += std::exchange(confirming_, 0);
    begin_round(out);
}

}  // namespace zabd::zab
