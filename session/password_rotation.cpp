#include "session/password_rotation.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <utility>

namespace zabd::session {

bool PasswordRotation::update_members(bool mixed) {
    if (std::exchange(mixed_, mixed) == mixed) return false;
    waiting_.clear();
    return mixed;
}

void PasswordRotation::begin(const std::vector<ConnectionId>& connections, Instant now, Millis time) {
    since_ = now;
    time_ = time;
    waiting_.assign(connections.begin(), connections.end());
    waiting_at_first_ = waiting_.size();
}

std::vector<ConnectionId> PasswordRotation::take_due(Instant now, bool available,
                                                     const std::function<Activity(ConnectionId)>& activity_of) {
    if (waiting_.empty()) return {};
    ZABD_ASSERT(waiting_.size() <= waiting_at_first_);
    const auto passed = now - since_;
    if (mixed_ && passed >= time_) {
        waiting_.clear();  // they might reconnect to the ZooKeeper server, and be refused
        return {};
    }
    const auto first = time_ / 8;
    const auto last = time_ / 2;
    if (passed < first || !available) return {};

    const auto left = std::max(last - passed, Millis(0)).count();
    const auto span = std::max(last - first, Millis(1)).count();
    const auto may_stay = waiting_at_first_ * static_cast<std::size_t>(left) / static_cast<std::size_t>(span);
    std::vector<ConnectionId> due;
    for (auto tries = waiting_.size(); tries > 0 && waiting_.size() > may_stay; --tries) {
        const auto id = waiting_.front();
        waiting_.pop_front();
        const auto activity = activity_of(id);
        if (activity == Activity::kGone) continue;
        if (activity == Activity::kBusy && passed < last) {
            waiting_.push_back(id);
        } else {
            due.push_back(id);
        }
    }
    return due;
}

}  // namespace zabd::session
