#include "zab/leader/sync_plan.hpp"

#include "base/assert.hpp"

#include <algorithm>

namespace zabd::zab {

SyncPlan plan_sync(const History& ours, Zxid committed, const LearnerHistory& learner) {
    ZABD_ASSERT(committed <= ours.last());
    using enum SyncPlan::Kind;
    if (learner.last == kZxidUnknown) return {};
    const auto common = ours.greatest_up_to(std::min(learner.last, committed));
    if (!common) return {};
    ZABD_ASSERT(*common <= committed);
    ZABD_ASSERT(*common <= learner.last);
    const bool stale = *common != Zxid{} && learner.last.epoch() < committed.epoch();
    if (stale && !learner.zabd && learner.establishes) return {};
    if (*common == learner.last) return {kDiff, committed, *common};
    // Counter 0: the learner led or joined an epoch in which nothing was proposed. It has no record to truncate.
    if (learner.last.counter() == 0) return {kDiff, committed, *common};
    const bool across_epochs = common->epoch() != learner.last.epoch() && *common != committed;
    if ((across_epochs && !learner.zabd) || learner.provisional) return {};
    return {kTrunc, *common, *common};
}

}  // namespace zabd::zab
