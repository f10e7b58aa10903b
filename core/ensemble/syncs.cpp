#include "core/ensemble/syncs.hpp"

#include "base/assert.hpp"

#include <utility>

namespace zabd::core {

Syncs::Group Syncs::join(ConnectionId connection) {
    if (next_.number == 0) next_.number = ++number_last_;
    next_.connections.push_back(connection);
    return next_.number;
}

Syncs::Group Syncs::join_confirmed(ConnectionId connection, Zxid bound) {
    ZABD_ASSERT(requested_.empty() && next_.number == 0);
    if (confirmed_.empty() || confirmed_.back().bound != bound) confirmed_.push_back({++number_last_, bound, {}});
    confirmed_.back().connections.push_back(connection);
    return confirmed_.back().number;
}

ConnectionId Syncs::request_confirmation() {
    ZABD_ASSERT(needs_confirmation());
    return requested_.emplace_back(std::exchange(next_, {})).connections.front();
}

void Syncs::confirm(Zxid bound) {
    ZABD_ASSERT(awaits_confirmation());
    ZABD_ASSERT(confirmed_.empty() || confirmed_.back().bound <= bound);
    confirmed_.emplace_back(std::move(requested_.front())).bound = bound;
    requested_.pop_front();
}

std::vector<ConnectionId> Syncs::next_passed(Zxid applied) {
    ZABD_ASSERT(one_passes(applied));
    auto group = std::move(confirmed_.front());
    confirmed_.pop_front();
    ZABD_ASSERT(group.number > passed_);
    passed_ = group.number;
    return std::move(group.connections);
}

std::size_t Syncs::waiting() const {
    auto count = next_.connections.size();
    for (const auto& group : requested_) count += group.connections.size();
    for (const auto& group : confirmed_) count += group.connections.size();
    return count;
}

void Syncs::clear() {
    next_ = {};
    requested_.clear();
    confirmed_.clear();
}

}  // namespace zabd::core
