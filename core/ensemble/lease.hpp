// For how long a member may answer a client without news from its ensemble, and for how long it may keep it waiting.
//
// Basis     if a member was confirmed at some time (zab::Participant::confirmed_at), no leader expires the sessions of its
//           active clients within their timeouts from then (shared_sessions.hpp).
// Answers   for a quarter of the timeout. A client trusts an answer for two thirds, so it never trusts an expired session.
//           The quarter is at least a second, so timeouts below 4 s have no such promise.
// Waiting   until half of the timeout is over. The client has the other half to find another member. A client that is
//           still connecting loses nothing by leaving, and one of a member that lags gains by it. They wait only for
//           Options::hold_max, except that an election among ZooKeeper servers may take seconds.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/context.hpp"
#include "core/ensemble/member.hpp"

#include <algorithm>

namespace zabd::core {

class Lease {
public:
    Lease(const CoreContext& core, const Member& member) : core_(core), member_(member) {}

    /// A client with this timeout may be answered now, if the member serves.
    [[nodiscard]] bool covers(Millis timeout) const {
        return core_.now.monotonic - core_.zab().confirmed_at() <= length(timeout);
    }
    [[nodiscard]] bool covers_all() const { return covers(Millis(0)); }

    /// The client has to be disconnected.
    [[nodiscard]] bool wait_expired(const Client& client) const {
        const auto& options = core_.options;
        const auto timeout = client.timeout;
        const bool connected = client.phase == Client::Phase::kOpen || client.phase == Client::Phase::kResuming;
        const bool cannot_connect = !connected && core_.zab().partitioned();
        if (member_.serving() && covers(timeout) && !cannot_connect) return false;
        const auto confirmed = core_.zab().confirmed_at();
        auto since = confirmed + (cannot_connect ? options.silence : length(timeout));
        if (!member_.serving()) since = std::min(since, member_.unserved_since());
        const bool beside_zookeeper = core_.zab().hard_state().mixed() && !options.read_only_enabled;
        const bool patient = (beside_zookeeper || (connected && options.holds_half_timeout)) && !core_.zab().lagging();
        const auto hold = patient ? std::max(options.hold_max, timeout / 2) : options.hold_max;
        if (core_.now.monotonic >= since + hold) return true;
        return !client.wants_new_session && core_.now.monotonic >= confirmed + std::max(timeout / 2, length(timeout));
    }

private:
    [[nodiscard]] static Millis length(Millis timeout) { return std::max(kLeaseMin, timeout / 4); }

    CoreContext core_;
    const Member& member_;
};

}  // namespace zabd::core
