#include "zab/leader/hand_over.hpp"

#include "base/assert.hpp"
#include "zab/events.hpp"
#include "zab/membership.hpp"

#include <algorithm>

namespace zabd::zab {
namespace {

constexpr Millis kHandOverPause{10'000};  // after an attempt to step down by ourselves

}  // namespace

bool HandOver::possible() const {
    return !epoch_.alone() && epoch_.may_serve() &&
           std::ranges::any_of(learners_, [](const auto& entry) { return entry.second.could_succeed(); });
}

bool HandOver::wanted_for_room(Instant now, Outputs& out) {
    ZABD_ASSERT(replica_.disk().full());
    ZABD_ASSERT(!stepping_down());
    ZABD_ASSERT(!pauses(now));
    const auto has_room = [](const auto& entry) {
        return entry.second.could_succeed() && !entry.second.pulse().disk_full();
    };
    if (std::ranges::none_of(learners_, has_room)) return false;
    attempt_at_ = now + kHandOverPause;
    out.emplace_back(Note{"our disk is full, and a follower's is not: stepping down", true});
    return true;
}

bool HandOver::wanted_for_priority(Instant now, Outputs& out) {
    ZABD_ASSERT(!stepping_down());
    ZABD_ASSERT(!pauses(now));
    for (const auto& [link, learner] : learners_) {
        const auto priority = learner.info().priority;
        if (priority <= replica_.options().priority || !learner.could_succeed() || learner.pulse().disk_full())
            continue;
        if (learner.lag().recent() > std::max(Lag::kNegligible, replica_.lag().recent()) ||
            !learner.why_not_ready(now).empty())
            continue;
        attempt_at_ = now + kHandOverPause;
        priority_wanted_ = priority;
        out.emplace_back(Note{learner.name() + " has a higher zabd.leaderPriority: stepping down"});
        return true;
    }
    return false;
}

void HandOver::step_down(Instant now) {
    ZABD_ASSERT(!stepping_down());
    ZABD_ASSERT(possible());
    step_down_by_ = now + replica_.options().tick;
}

/// After the next election the ensemble has a new epoch.
std::optional<std::string> HandOver::finish() {
    ZABD_ASSERT(epoch_.established());
    const bool used_up = epoch_.used_up();
    const bool removed = epoch_.removed();
    if (!used_up && !stepping_down() && !removed) return std::nullopt;
    if (replica_.delivered() != replica_.history().last()) return std::nullopt;
    if (removed) return "the members have changed, and this server may not lead them";
    if (stepping_down()) successor_ = learners_.best_successor(priority_wanted_);
    if (used_up) return "epoch " + std::to_string(epoch_.number()) + " is used up";
    if (!successor_) return std::nullopt;
    return "stepping down in favour of " + server_name(*successor_);
}

void HandOver::tick(Instant now, Outputs& out) {
    if (!step_down_by_ || now < *step_down_by_) return;
    step_down_by_.reset();
    priority_wanted_ = 0;
    out.emplace_back(Note{"not stepping down: no follower got our whole history within a tick"});
}

}  // namespace zabd::zab
