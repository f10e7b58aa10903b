#include "core/clients/lock_delay.hpp"

#include "base/assert.hpp"
#include "zab/epoch_floor.hpp"
#include "znode/write_requests.hpp"

#include <algorithm>
#include <chrono>

namespace zabd::core {

Millis lock_delay_left(Epoch accepted, WallTime now, Millis timeout_max, bool first_start) {
    // The floor is rounded down, and elections since then only make the history seem more recent.
    const std::chrono::seconds age(std::int64_t{zab::epoch_floor(now)} - accepted - 1);
    const bool fits_clock = accepted >= zab::kFloorsFrom && age >= -std::chrono::minutes(1);
    if (!fits_clock) return first_start ? timeout_max : Millis(0);
    return std::clamp<Millis>(timeout_max - age, Millis(0), timeout_max);
}

LockDelay::LockDelay(const CoreView& core)
    : core_(core),
      first_start_(!core.zab().hard_state().has_history || core.zab().hard_state().provenance != Provenance::kOwn ||
                   core.zab().hard_state().lineage.unused(core.zxid_applied())) {}

void LockDelay::begin_serving(Outputs& out) {
    const auto& state = core_.zab().hard_state();
    if (std::exchange(begun_, true) || (!state.lineage.restored() && state.accepted_epoch < zab::kFloorsFrom)) return;
    const auto epoch = state.accepted_epoch + (core_.options.zab.standalone() ? 1 : 0);
    auto whole = std::max<Millis>(core_.options.sessions.timeout_max, state.former_timeout);
    for (const auto& [session, timeout] : core_.sessions.table().all()) whole = std::max(whole, timeout);  // of a copy
    const bool unused = state.lineage.unused(core_.zxid_applied());
    until_ = core_.now.monotonic + (unused ? whole : lock_delay_left(epoch, core_.now.wall, whole, first_start_));
    if (active()) core_.log(Event::Kind::kPeer, text(), out);
}

bool LockDelay::hold_if_ephemeral(ConnectionId connection, const Request& request) {
    if (znode::requested_ephemerals(request.header.op, request.body).empty()) return false;
    waiting_.insert(connection);
    return true;
}

std::string LockDelay::text() const {
    ZABD_ASSERT(active());
    const auto left = std::chrono::ceil<std::chrono::seconds>(until_ - core_.now.monotonic);
    return "locks and other ephemerals wait for " + std::to_string(left.count()) +
           " s more, until every session of the former history has timed out";
}

}  // namespace zabd::core
