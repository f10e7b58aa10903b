#include "zab/leader/leader_epoch.hpp"

#include "base/assert.hpp"
#include "zab/options.hpp"

#include <algorithm>

namespace zabd::zab {

LeaderEpoch::LeaderEpoch(const Replica& replica, const HardStateTracker& hard_state, bool standalone, Instant now)
    : replica_(replica),
      hard_state_(hard_state),
      standalone_(standalone),
      phase_(standalone ? Phase::kServing : Phase::kCollecting),
      history_initial_(replica.history().last()),
      number_(standalone ? history_initial_.epoch() : 0),
      progress_at_(now) {}

void LeaderEpoch::choose(Epoch number, const wire::RecordedEpochs& recorded) {
    ZABD_ASSERT(phase_ == Phase::kCollecting);
    ZABD_ASSERT(number > replica_.hard_state().accepted_epoch);
    ZABD_ASSERT(number > history_initial_.epoch());
    ZABD_ASSERT(number < kEpochMax);
    ZABD_ASSERT(recorded == wire::RecordedEpochs{} || recorded.last == number);
    ZABD_ASSERT(recorded.first <= recorded.last);
    phase_ = Phase::kPromising;
    number_ = number;
    recorded_ = recorded;
}

void LeaderEpoch::promise_saved(Instant now) {
    ZABD_ASSERT(phase_ == Phase::kPromising);
    ZABD_ASSERT(replica_.hard_state().accepted_epoch == number_);
    ZABD_ASSERT(!hard_state_.saving());
    phase_ = Phase::kPromised;
    progress_at_ = now;
}

void LeaderEpoch::begin_sync(Instant now) {
    ZABD_ASSERT(phase_ == Phase::kPromised);
    ZABD_ASSERT(replica_.hard_state().current_epoch < number_);
    ZABD_ASSERT(start_of(number_) > history_initial_);
    phase_ = Phase::kSyncing;
    progress_at_ = now;
}

void LeaderEpoch::count_newleader_ack(ServerId voter) {
    ZABD_ASSERT(phase_ >= Phase::kSyncing);
    ZABD_ASSERT(voter != replica_.options().self);
    newleader_acks_.insert(voter);
}

bool LeaderEpoch::entered_durably() const {
    return phase_ == Phase::kSyncing && !hard_state_.saving() && replica_.durable() >= history_initial_;
}

/// Other ACKs do not count, because we forget them if their links close.
bool LeaderEpoch::established_with(ServerId server) const {
    return established() ||
           (entered_durably() && replica_.members().establishing().has_quorum({replica_.options().self, server}));
}

bool LeaderEpoch::establish() {
    if (!entered_durably()) return false;
    ZABD_ASSERT(replica_.hard_state().current_epoch == number_);
    ZABD_ASSERT(replica_.history().last() == history_initial_);  // nothing is proposed before
    newleader_acks_.insert(replica_.options().self);
    if (!replica_.members().establishing().has_quorum(newleader_acks_)) return false;
    phase_ = Phase::kServing;
    return true;
}

void LeaderEpoch::designate(Zxid reconfig, ServerId leader) {
    ZABD_ASSERT(established());
    ZABD_ASSERT(reconfig <= replica_.committed());
    leaders_after_[reconfig] = leader;
}

Zxid LeaderEpoch::proposed() const {
    return phase_ < Phase::kSyncing ? history_initial_ : std::max(start_of(number_), replica_.history().last());
}

/// Before we serve, learners get our whole history as committed: either it will be, or this synchronisation fails. A
/// learner treats none of it as committed before UPTODATE.
Zxid LeaderEpoch::committed_for_learners() const { return established() ? replica_.committed() : history_initial_; }

bool LeaderEpoch::removed() const {
    return !replica_.members().committed().membership.may_lead(replica_.options().self);
}

std::optional<ServerId> LeaderEpoch::leader_after(Zxid zxid) const {
    const auto found = leaders_after_.find(zxid);
    return found == leaders_after_.end() ? std::nullopt : std::optional(found->second);
}

std::optional<ServerId> LeaderEpoch::designated() const {
    if (leaders_after_.empty() || leaders_after_.rbegin()->second == replica_.options().self) return std::nullopt;
    return leaders_after_.rbegin()->second;
}

}  // namespace zabd::zab
