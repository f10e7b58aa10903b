#include "core/ensemble/syncs.hpp"

#include "base/assert.hpp"

#include <utility>

namespace zabd::core {

Syncs::Waiters& Syncs::next() {
    if (next_.number == 0) next_.number = ++number_last_;
    return next_;
}

Syncs::Group Syncs::join(ConnectionId connection) {
    auto& group = next();
    group.connections.push_back(connection);
    return group.number;
}

void Syncs::join(LinkId link) { next().links.push_back(link); }

Syncs::Group Syncs::join_confirmed(ConnectionId connection, Zxid bound) {
    ZABD_ASSERT(requested_.number == 0 && next_.number == 0);
    if (confirmed_.empty() || confirmed_.back().bound != bound) confirmed_.push_back({++number_last_, bound, {}, {}});
    confirmed_.back().connections.push_back(connection);
    return confirmed_.back().number;
}

ConnectionId Syncs::request_confirmation() {
    ZABD_ASSERT(needs_confirmation());
    requested_ = std::exchange(next_, {});
    ZABD_ASSERT(requested_.size() != 0);
    return requested_.connections.empty() ? ConnectionId::kNone : requested_.connections.front();
}

std::vector<LinkId> Syncs::confirm(Zxid bound) {
    ZABD_ASSERT(awaits_confirmation());
    ZABD_ASSERT(confirmed_.empty() || confirmed_.back().bound <= bound);
    ZABD_ASSERT(confirmed_.empty() || confirmed_.back().number < requested_.number);
    auto group = std::exchange(requested_, {});
    auto links = std::exchange(group.links, {});
    group.bound = bound;
    confirmed_.push_back(std::move(group));
    return links;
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
    auto count = next_.size() + requested_.size();
    for (const auto& group : confirmed_) count += group.size();
    return count;
}

void Syncs::clear() {
    next_ = {};
    requested_ = {};
    confirmed_.clear();
}

}  // namespace zabd::core
