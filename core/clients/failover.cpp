#include "core/clients/failover.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <vector>

namespace zabd::core {

void Failover::leader_lost() {
    ZABD_ASSERT(!member_.serving());
    ZABD_ASSERT(!availability_.read_only().active());
    for (auto& [id, client] : connections_.all())
        if (client.phase == Client::Phase::kOpen) client.phase = Client::Phase::kResuming;
    order_.leader_lost();
}

void Failover::leader_found(AttachmentsSeen seen, Outputs& out) {
    ZABD_ASSERT(member_.serving());
    handshakes_.begin_session_ids();
    end_read_only(out);
    if (seen != AttachmentsSeen::kAll) drop_unproven(seen == AttachmentsSeen::kNotAll, out);
    for (const auto id : connections_.in_order()) handshakes_.resume(connections_.at(id), out);
}

/// A session that is just being opened is known to no client yet. Requests to reconnect stay after a start, when all
/// clients wait for some member: a stale one can cost its client a connection, but it carries no write.
void Failover::drop_unproven(bool connecting_too, Outputs& out) {
    using enum Client::Phase;
    for (const auto id : connections_.in_order()) {
        auto& client = connections_.at(id);
        if (client.phase == kNew) {
            client.may_be_outdated = client.may_be_outdated || (connecting_too && !client.held.empty());
        } else if (client.phase != kOpening) {
            replies_.close(client, out);
        }
    }
}

/// Nobody can say any more which events clients have missed, what became of their writes, or where they have gone. They
/// get the events when they set their watches again.
void Failover::state_replaced(Outputs& out) {
    drop_unproven(member_.has_served(), out);
    for (const auto id : connections_.in_order())
        if (auto& client = connections_.at(id); client.pending.has_lost()) replies_.close(client, out);
}

void Failover::resume_waiting(Outputs& out) {
    for (const auto id : availability_.take_woken()) order_.resume(connections_.at(id), out);
}

// --- without a leader ------------------------------------------------------------------------------------------------

void Failover::time_passed(Outputs& out) {
    const bool evicted = core_.pipeline.residence() != Residence::kInMemory;
    const bool unreadable = evicted || core_.zab().diverged();
    if (availability_.read_only().active() && unreadable) {
        end_read_only(out);
        out.items.emplace_back(Event{Event::Kind::kRole, SessionId::kNone, core_.zxid_applied(),
                                     evicted ? "not read-only any more: a snapshot needs the memory"
                                             : "not read-only any more: the ensemble serves another history",
                                     ServerRole{.state = ServerState::kLooking}});
    }
    if (!availability_.in_doubt()) return;
    const bool no_leader =
        !member_.serving() && core_.now.monotonic - member_.unserved_since() >= core_.options.hold_max;
    // An empty tree would tell readers that everything has been deleted. It is empty after a restart, too, if all that we
    // have is in the log: only a leader can say what of that is committed.
    const bool has_state = core_.zab().hard_state().has_history &&
                           (core_.zxid_applied() != Zxid{} || core_.zab().zxid_proposed() == Zxid{});
    if (no_leader && core_.options.read_only_enabled && has_state && !unreadable) {
        begin_read_only(out);
    } else {
        close_expired_waiters(out);
    }
}

/// A new connection is not closed before it sends a frame: it might send a four-letter word.
void Failover::close_expired_waiters(Outputs& out) {
    constexpr Millis kLookEvery{50};
    if (core_.now.monotonic < next_expiry_check_) return;
    next_expiry_check_ = core_.now.monotonic + kLookEvery;
    std::vector<ConnectionId> late;
    for (const auto& [id, client] : connections_.all()) {
        const bool silent = client.phase == Client::Phase::kNew && client.held.empty();
        if (!silent && availability_.wait_expired(client)) late.push_back(id);
    }
    std::ranges::sort(late);
    for (const auto id : late) replies_.close(connections_.at(id), out);
}

/// A client learns when it connects whether it may write, so it has to connect again.
void Failover::begin_read_only(Outputs& out) {
    ZABD_ASSERT(!member_.serving());
    availability_.read_only().begin();
    for (const auto id : connections_.in_order())
        if (auto& client = connections_.at(id); client.phase != Client::Phase::kNew) replies_.close(client, out);
    out.items.emplace_back(Event{Event::Kind::kRole, SessionId::kNone, core_.zxid_applied(), "read-only: no leader",
                                 ServerRole{.state = ServerState::kReadOnly}});
}

/// Closes read-only clients so that they reconnect read-write.
void Failover::end_read_only(Outputs& out) {
    if (!availability_.read_only().active()) return;
    availability_.read_only().end();
    for (const auto id : connections_.in_order())
        if (auto& client = connections_.at(id); client.connected_read_only) replies_.close(client, out);
}

}  // namespace zabd::core
