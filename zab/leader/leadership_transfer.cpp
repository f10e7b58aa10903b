#include "zab/leader/leadership_transfer.hpp"

#include "base/assert.hpp"
#include "zab/events.hpp"
#include "zab/membership.hpp"

#include <algorithm>

namespace zabd::zab {
namespace {

constexpr Millis kTransferCooldown{10'000};  // after an automatic attempt to step down

}  // namespace

bool LeadershipTransfer::possible() const {
    return !epoch_.standalone() && epoch_.may_serve() &&
           std::ranges::any_of(learners_, [this](const auto& entry) { return learners_.could_lead(entry.second); });
}

bool LeadershipTransfer::wanted_for_disk_space(Instant now, Outputs& out) {
    ZABD_ASSERT(replica_.disk().full());
    ZABD_ASSERT(!stepping_down());
    ZABD_ASSERT(!cooling_down(now));
    const auto has_disk_space = [this](const auto& entry) {
        return learners_.could_lead(entry.second) && !entry.second.liveness().disk_full();
    };
    if (std::ranges::none_of(learners_, has_disk_space)) return false;
    attempt_at_ = now + kTransferCooldown;
    out.emplace_back(Note{"our disk is full, and a follower's is not: stepping down", true});
    return true;
}

bool LeadershipTransfer::wanted_for_priority(Instant now, const Lag& own_lag, Outputs& out) {
    ZABD_ASSERT(!stepping_down());
    ZABD_ASSERT(!cooling_down(now));
    for (const auto& [link, learner] : learners_) {
        const auto priority = learner.info().priority;
        if (priority <= replica_.options().priority || !learners_.could_lead(learner) || learner.liveness().disk_full())
            continue;
        if (learner.lag().recent() > std::max(Lag::kNegligible, own_lag.recent()) ||
            !learner.why_not_ready(now).empty())
            continue;
        attempt_at_ = now + kTransferCooldown;
        priority_wanted_ = priority;
        out.emplace_back(Note{learner.name() + " has a higher zabd.leaderPriority: stepping down"});
        return true;
    }
    return false;
}

void LeadershipTransfer::step_down(Instant now) {
    ZABD_ASSERT(!stepping_down());
    ZABD_ASSERT(possible());
    step_down_by_ = now + replica_.options().tick;
}

/// After the next election the ensemble has a new epoch.
std::optional<std::string> LeadershipTransfer::finish_if_drained() {
    if (replica_.delivered() != replica_.history().last()) return std::nullopt;
    if (epoch_.removed()) return "the members have changed, and this server may not lead them";
    if (stepping_down()) successor_ = learners_.best_successor(priority_wanted_);
    if (epoch_.counter_exhausted()) return "epoch " + std::to_string(epoch_.number()) + " is used up";
    if (!successor_) return std::nullopt;
    return "stepping down in favour of " + server_name(*successor_);
}

void LeadershipTransfer::tick(Instant now, Outputs& out) {
    if (!step_down_by_ || now < *step_down_by_) return;
    step_down_by_.reset();
    priority_wanted_ = 0;
    out.emplace_back(Note{"not stepping down: no follower caught up within a tick"});
}

}  // namespace zabd::zab
