// Decides whether this server may answer a client now, and keeps the clients that wait until it may.
//
// Rule      A client is answered while the member is available and its lease covers the client's timeout (lease.hpp),
//           and in read-only mode. Its requests also need a state that is whole. Its pings do not.
// Waiting   A client that cannot go on is noted with wait(). take_woken() returns it once, when something has changed
//           that may let it go on. If it still cannot, the caller notes it again.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/read_only_mode.hpp"
#include "core/context.hpp"
#include "core/ensemble/lease.hpp"
#include "core/ensemble/member.hpp"

#include <set>
#include <utility>

namespace zabd::core {

class Availability {
public:
    /// `member` outlives this.
    Availability(const CoreContext& core, Member& member) : core_(core), member_(member), lease_(core, member) {}

    [[nodiscard]] ReadOnlyMode& read_only() { return read_only_; }
    [[nodiscard]] const ReadOnlyMode& read_only() const { return read_only_; }

    /// Keeps the client's session alive. False: it has ended.
    bool touch(const Client& client) {
        if (read_only_.active() && read_only_.is_reader(client.session))
            return read_only_.keep_reader(client.session, core_.now.monotonic + client.timeout), true;
        if (!core_.pipeline.accepts(client.session)) return false;
        member_.touch(client.session, client.timeout);
        return true;
    }

    /// This server may tell the client that its session is alive.
    [[nodiscard]] bool has_lease_for(const Client& client) const {
        return read_only_.active() || (member_.available() && lease_.covers(client.timeout));
    }
    /// The client's requests can be answered now.
    [[nodiscard]] bool answers(const Client& client) const {
        return has_lease_for(client) && core_.pipeline.is_consistent();
    }
    /// The client has to be disconnected, so that it can look for another member.
    [[nodiscard]] bool wait_expired(const Client& client) const {
        return !read_only_.active() && lease_.wait_expired(client);
    }
    /// False: no client has waited enough, whatever its timeout.
    [[nodiscard]] bool in_doubt() const { return !read_only_.active() && !(member_.serving() && lease_.covers_all()); }

    void wait(const Client& client) {
        ZABD_ASSERT(client.phase != Client::Phase::kClosing);
        waiting_.insert(client.id);
    }
    void forget(ConnectionId connection) { waiting_.erase(connection); }
    [[nodiscard]] bool any_waits() const { return !waiting_.empty(); }
    /// Returns all clients that wait, or none.
    [[nodiscard]] std::set<ConnectionId> take_woken() {
        const auto confirmed_anew = [&] {
            return std::exchange(woken_for_, core_.zab().confirmed_at()) != core_.zab().confirmed_at();
        };
        const bool wakes =
            !waiting_.empty() && core_.pipeline.is_consistent() &&
            (read_only_.active() || (member_.accepts_writes() && (lease_.covers_all() || confirmed_anew())));
        if (!wakes) return {};
        return std::exchange(waiting_, {});
    }

private:
    CoreContext core_;
    Member& member_;
    ReadOnlyMode read_only_;
    Lease lease_;
    std::set<ConnectionId> waiting_;
    Instant woken_for_{};  // zab::Participant::confirmed_at(), when that last woke the clients
};

}  // namespace zabd::core
