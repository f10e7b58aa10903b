// Decides whether this server may answer a client now, and keeps the clients that wait until it may.
//
// Rules     - A client is answered while the member is available and has a lease for it, and in read-only mode.
//             Requests also need a consistent state. Pings do not.
//           - The lease begins when the member was last confirmed (zab::QuorumPeer::confirmed_at), and lasts a quarter
//             of the client's timeout. No leader expires an active client's session within its timeout from then
//             (session/tracker.hpp). A client trusts an answer for two thirds of the timeout, so it never trusts an
//             expired session. A lease lasts at least a second, so timeouts below 4 s have no such guarantee.
//           - A member that serves, but lags by more than syncLimit, is backlogged. It answers only pings, and accepts
//             no connection. Beyond zab::Options::backlog_max() it closes the connections that it has.
// Time      A client waits until half of its timeout is over, which leaves it the other half to find another member. A
//           client that is still connecting loses nothing by leaving, and a client of a lagging member gains. Both wait
//           only for Options::hold_max, except that an election among ZooKeeper servers may take seconds.
// Use       wait() and poll_lease() register a blocked client. take_woken() returns the client once, after a change
//           that may unblock it. The caller registers it again if it is still blocked.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/clients/client_state.hpp"
#include "core/context.hpp"
#include "core/ensemble/member_role.hpp"
#include "session/read_only_mode.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace zabd::core {

class Availability {
public:
    /// `role` outlives this.
    Availability(const CoreContext& core, const MemberRole& role) : core_(core), role_(role) {}

    [[nodiscard]] session::ReadOnlyMode& read_only() { return read_only_; }
    [[nodiscard]] const session::ReadOnlyMode& read_only() const { return read_only_; }

    /// With each batch of inputs.
    void time_passed() {
        const auto& options = core_.options.zab;
        backlogged_ =
            role_.serving() && !role_.leads() && core_.zab().lag().current() > options.tick * options.sync_limit;
    }
    [[nodiscard]] bool backlogged() const { return backlogged_; }

    /// Keeps the client's session alive. False: the session has ended.
    bool touch(const Client& client) {
        if (read_only_.active() && read_only_.is_reader(client.session)) {
            read_only_.keep_reader(client.session, core_.now.monotonic + client.timeout);
            return true;
        }
        if (!core_.sessions.accepts(client.session)) return false;
        core_.sessions.touch(client.session, client.timeout);
        return true;
    }

    /// This server may tell the client that its session is alive.
    [[nodiscard]] bool has_lease_for(const Client& client) const {
        return read_only_.active() || (role_.available() && lease_covers(client.timeout));
    }
    /// The client's requests can be answered now.
    [[nodiscard]] bool answers(const Client& client) const {
        return has_lease_for(client) && core_.machine().is_consistent() &&
               (!backlogged_ || client.phase == Client::Phase::kNew);
    }
    /// The client has to be disconnected, so that it can look for another member.
    [[nodiscard]] bool wait_expired(const Client& client) const {
        if (read_only_.active()) return false;
        const auto& options = core_.options;
        if (!role_.serving() && is_removed()) return true;
        const auto timeout = client.timeout;
        const bool connected = client.phase == Client::Phase::kOpen || client.phase == Client::Phase::kResuming;
        if (connected && backlog_is_too_long()) return true;
        const bool cannot_connect = !connected && core_.zab().partitioned();
        if (role_.serving() && lease_covers(timeout) && !cannot_connect) return false;
        const auto confirmed = core_.zab().confirmed_at();
        auto since = confirmed + (cannot_connect ? options.zab.silence : lease_length(timeout));
        if (!role_.serving()) since = std::min(since, role_.unserved_since());
        const bool beside_zookeeper = core_.zab().hard_state().mixed() && !options.zab.serves_read_only;
        const bool patient = (beside_zookeeper || (connected && options.holds_half_timeout)) && !core_.zab().lagging();
        const auto hold = patient ? std::max(options.hold_max, timeout / 2) : options.hold_max;
        if (core_.now.monotonic >= since + hold) return true;
        return !client.wants_new_session &&
               core_.now.monotonic >= confirmed + std::max(timeout / 2, lease_length(timeout));
    }
    /// False: no client's wait has expired, whatever its timeout.
    [[nodiscard]] bool in_doubt() const {
        return !read_only_.active() && (!role_.serving() || !lease_covers_all() || backlog_is_too_long());
    }

    void wait(const Client& client) {
        ZABD_ASSERT(client.phase != Client::Phase::kClosing);
        requests_.clients.insert(client.id);
    }
    /// has_lease_for(), on behalf of a ping. False: the client waits, but for nothing else than the lease.
    [[nodiscard]] bool poll_lease(const Client& client) {
        if (has_lease_for(client)) return true;
        pings_.clients.insert(client.id);
        return false;
    }
    void forget(ConnectionId connection) {
        requests_.clients.erase(connection);
        pings_.clients.erase(connection);
    }
    [[nodiscard]] bool any_waits() const { return !requests_.clients.empty(); }
    [[nodiscard]] std::set<ConnectionId> take_woken() {
        std::set<ConnectionId> woken;
        if (any_waits() && !backlogged_ && core_.machine().is_consistent() &&
            (read_only_.active() || (role_.accepts_writes() && may_have_lease(requests_))))
            woken.swap(requests_.clients);
        if (!pings_.clients.empty() && (read_only_.active() || (role_.available() && may_have_lease(pings_))))
            woken.merge(std::exchange(pings_.clients, {}));
        return woken;
    }

    [[nodiscard]] static Millis lease_length(Millis timeout) { return std::max(kLeaseMin, timeout / 4); }

private:
    /// And the client that has asked for it has its answer.
    [[nodiscard]] bool is_removed() const {
        const auto& members = core_.zab().members();
        return !members.names(core_.options.zab.self) && core_.zxid_applied() >= members.committed().version();
    }
    struct Waiters {
        std::set<ConnectionId> clients;
        Instant woken_for{};  // zab::QuorumPeer::confirmed_at(), when that last woke them
    };

    /// All of them have a lease, or there is a confirmation that they have not tried yet.
    [[nodiscard]] bool may_have_lease(Waiters& waiters) const {
        const auto confirmed = core_.zab().confirmed_at();
        return lease_covers_all() || std::exchange(waiters.woken_for, confirmed) != confirmed;
    }
    /// A client with this timeout may be answered now, if the member serves.
    [[nodiscard]] bool lease_covers(Millis timeout) const {
        return core_.now.monotonic - core_.zab().confirmed_at() <= lease_length(timeout);
    }
    [[nodiscard]] bool lease_covers_all() const { return lease_covers(Millis(0)); }
    [[nodiscard]] bool backlog_is_too_long() const {
        return backlogged_ && core_.zab().lag().current() > core_.options.zab.backlog_max();
    }

    CoreContext core_;
    const MemberRole& role_;
    session::ReadOnlyMode read_only_;
    bool backlogged_ = false;
    Waiters requests_;
    Waiters pings_;
};

}  // namespace zabd::core
