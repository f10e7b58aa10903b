#include "core/ensemble/member_role.hpp"

#include "base/assert.hpp"
#include "core/status.hpp"

#include <string>
#include <utility>

namespace zabd::core {
namespace {

std::string number(auto value) { return std::to_string(static_cast<std::uint64_t>(value)); }

ServerRole server_role_of(const zab::RoleChanged& changed) {
    if (!changed.serving) return {};
    return {.state = state_in(changed.role), .leader = changed.leader, .epoch = changed.epoch};
}

std::string described(const zab::RoleChanged& changed) {
    if (!changed.serving) return "looking: " + changed.reason;
    const auto epoch = " epoch=" + number(changed.epoch);
    if (changed.role == zab::Role::kLeading) return "leading" + epoch;
    return (changed.role == zab::Role::kFollowing ? "following leader=" : "observing leader=") +
           number(changed.leader) + epoch;
}

}  // namespace

void MemberRole::start() {
    ZABD_ASSERT(!serving_);
    unserved_since_ = core_.now.monotonic;
    if (!core_.pipeline.standalone()) begin_looking();
}

void MemberRole::change(const zab::RoleChanged& changed, Outputs& out) {
    ZABD_ASSERT(!serving_);
    ZABD_ASSERT(changed.serving == (changed.role != zab::Role::kLooking));
    if (changed.role == zab::Role::kLooking) begin_looking();
    role_ = changed.role;
    leader_link_ = changed.link;
    if (core_.pipeline.standalone()) return;
    out.items.emplace_back(
        Event{Event::Kind::kRole, SessionId::kNone, core_.zxid_applied(), described(changed), server_role_of(changed)});
}

AttachmentsSeen MemberRole::begin_serving() {
    ZABD_ASSERT(!serving_);
    ZABD_ASSERT(role_ != zab::Role::kLooking);
    ZABD_ASSERT(leads() == (leader_link_ == LinkId::kNone));
    serving_ = true;
    using enum AttachmentsSeen;
    if (core_.pipeline.standalone()) return kAll;
    count_served();
    const auto before = std::exchange(epoch_served_, core_.zab().hard_state().current_epoch);
    if (!records_attachments()) return kNotAll;
    if (before == 0) return kNeverServed;
    return core_.zab().recorded().first <= before ? kAll : kNotAll;
}

void MemberRole::stop_serving() {
    ZABD_ASSERT(serving_);
    serving_ = false;
    unserved_since_ = core_.now.monotonic;
}

// --- metrics ---------------------------------------------------------------------------------------------------------

void MemberRole::begin_looking() {
    looking_ = true;
    looking_since_ = core_.now.monotonic;
    ++core_.status.counters.lookings;
}

void MemberRole::note_election() {
    if (!looking_ || core_.zab().role() == zab::Role::kLooking) return;
    looking_ = false;
    leader_known_at_ = core_.now.monotonic;
    core_.status.counters.election.add(core_.ms_since(looking_since_));
}

void MemberRole::count_applied(const wire::TxnHeader& header) {
    if (!serving()) return;
    auto& counters = core_.status.counters;
    if (leads()) {
        ++counters.commits;
        counters.commit_time.add(core_.ms_since(core_.log_times.of_applied().logged));
    } else {
        ++counters.commits_received;
    }
    const auto took = static_cast<std::int64_t>(core_.now.wall) - header.time_ms;
    if (took >= 0) counters.propagation.add(static_cast<std::uint64_t>(took));  // else the clocks differ
}

void MemberRole::count_served() {
    ++core_.status.elections;
    core_.status.election_last = core_.now.monotonic - unserved_since_;
    note_election();
    auto& counters = core_.status.counters;
    counters.unavailable.add(core_.ms_since(unserved_since_));
    if (leads()) counters.unavailable_leading.add(core_.ms_since(unserved_since_));
    if (role_ == zab::Role::kFollowing) counters.follower_sync.add(core_.ms_since(leader_known_at_));
    if (role_ == zab::Role::kObserving) counters.observer_sync.add(core_.ms_since(leader_known_at_));
}

}  // namespace zabd::core
