#include "admin/metrics/role_changes.hpp"

#include "base/assert.hpp"

namespace zabd::admin {

void RoleChanges::on_event(const core::Event& event, WallTime time) {
    if (event.kind != core::Event::Kind::kRole) return;
    ZABD_ASSERT(event.role.has_value());
    const std::lock_guard lock(mutex_);
    changes_.push_back({.at = time, .role = *event.role, .detail = event.detail});
    if (changes_.size() > kKeptMax) changes_.pop_front();
}

std::vector<RoleChange> RoleChanges::newest_first() const {
    const std::lock_guard lock(mutex_);
    return {changes_.rbegin(), changes_.rend()};
}

}  // namespace zabd::admin
