// Holds the creation of ephemerals in a successor (zab/succession.hpp), until no client of the replaced history can still
// believe that it has a lock. Other requests pass, unless they follow such a create in their session.
//
// Time      The delay lasts for maxSessionTimeout, or for the longest timeout of a former session. It counts from when
//           the history began to serve, which its epoch tells. So it outlasts restarts, and holds on members that join
//           empty. If the epoch does not fit the clock, a server waits the whole time at its first start in this history.
// Source    Chubby's lock-delay.
#pragma once

#include "core/context.hpp"
#include "core/request.hpp"

#include <optional>
#include <set>
#include <string>

namespace zabd::core {

/// How much of the delay is left. `first_start`: the server has not served in this history before.
[[nodiscard]] Millis lock_delay_left(Epoch accepted, WallTime now, Millis timeout_max, bool first_start);

class LockDelay {
public:
    explicit LockDelay(const CoreView& core);

    /// Only the first call has an effect.
    void begin_serving(Outputs& out);
    /// For a write. True: it has to wait until next_woken() returns the connection.
    [[nodiscard]] bool holds(ConnectionId connection, const Request& request) {
        return active() && hold_if_ephemeral(connection, request);
    }
    void forget(ConnectionId connection) { waiting_.erase(connection); }
    [[nodiscard]] std::optional<ConnectionId> next_woken() {
        if (waiting_.empty() || active()) return std::nullopt;
        return waiting_.extract(waiting_.begin()).value();
    }

    [[nodiscard]] bool active() const { return core_.now.monotonic < until_; }
    [[nodiscard]] Instant end() const { return until_; }
    /// For the operator. Requires active().
    [[nodiscard]] std::string text() const;

private:
    [[nodiscard]] bool hold_if_ephemeral(ConnectionId connection, const Request& request);

    CoreView core_;
    bool first_start_;
    bool begun_ = false;
    Instant until_{};
    std::set<ConnectionId> waiting_;
};

}  // namespace zabd::core
