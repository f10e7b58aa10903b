// For how long a member may answer a client without news from its ensemble, and for how long it may keep it waiting.
//
// Basis     if a member was confirmed at some time (zab::Participant::confirmed_at), no leader expires the sessions of its
//           active clients within their timeouts from then (shared_sessions.hpp).
// Answers   for a quarter of the timeout. A client trusts an answer for two thirds, so it never trusts an expired session.
//           The quarter is at least a second, so timeouts below 4 s have no such promise.
// Waiting   for Options::hold_max after that, or after the leader was lost; but only until half of the timeout is over. The
//           client has the other half to find another member. An election among ZooKeeper servers may take seconds, so
//           beside them only the half counts.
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
    [[nodiscard]] bool waited_enough(const Client& client) const {
        const auto timeout = client.timeout;
        if (member_.serving() && covers(timeout)) return false;
        const auto confirmed = core_.zab().confirmed_at();
        auto since = confirmed + length(timeout);
        if (!member_.serving()) since = std::min(since, member_.unserved_since());
        const bool slow = core_.zab().hard_state().mixed() && !core_.options.read_only_enabled;
        const auto hold = slow ? std::max(core_.options.hold_max, timeout / 2) : core_.options.hold_max;
        if (core_.now.monotonic >= since + hold) return true;
        return !client.wants_new_session && core_.now.monotonic >= confirmed + std::max(timeout / 2, length(timeout));
    }

private:
    static constexpr Millis kLengthMin{1000};

    [[nodiscard]] static Millis length(Millis timeout) { return std::max(kLengthMin, timeout / 4); }

    CoreContext core_;
    const Member& member_;
};

}  // namespace zabd::core
