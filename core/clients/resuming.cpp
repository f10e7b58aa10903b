#include "core/clients/resuming.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <vector>

namespace zabd::core {

void Resuming::leader_lost() {
    ZABD_ASSERT(!parts_.member.serving());
    ZABD_ASSERT(!parts_.read_only.active());
    for (auto& [id, client] : parts_.connections.all())
        if (client.phase == Client::Phase::kOpen) client.phase = Client::Phase::kResuming;
    parts_.order.leader_lost();
}

void Resuming::leader_found(AttachmentsSeen seen, Outputs& out) {
    ZABD_ASSERT(parts_.member.serving());
    parts_.handshakes.begin_session_ids();
    end_read_only(out);
    if (seen != AttachmentsSeen::kAll) drop_unproven(seen == AttachmentsSeen::kNotAll, out);
    for (const auto id : parts_.connections.in_order()) parts_.handshakes.ask_leader(parts_.connections.at(id), out);
}

/// A session that is just being opened is known to no client yet. Requests to reconnect stay after a start, when all
/// clients wait for some member: a stale one can cost its client a connection, but it carries no write.
void Resuming::drop_unproven(bool connecting_too, Outputs& out) {
    using enum Client::Phase;
    for (const auto id : parts_.connections.in_order()) {
        auto& client = parts_.connections.at(id);
        if (client.phase == kNew) {
            client.may_be_outdated = client.may_be_outdated || (connecting_too && !client.held.empty());
        } else if (client.phase != kOpening) {
            parts_.disconnector.close(client, out);
        }
    }
}

/// Nobody can say any more which events clients have missed, what became of their writes, or where they have gone. They
/// get the events when they set their watches again.
void Resuming::state_replaced(Outputs& out) {
    drop_unproven(parts_.member.has_served(), out);
    for (const auto id : parts_.connections.in_order())
        if (auto& client = parts_.connections.at(id); client.lost != 0) parts_.disconnector.close(client, out);
}

void Resuming::take_up_waiting(Outputs& out) {
    for (const auto id : parts_.availability.take_woken()) parts_.order.take_up(parts_.connections.at(id), out);
}

// --- without a leader ------------------------------------------------------------------------------------------------

void Resuming::time_passed(Outputs& out) {
    if (!parts_.availability.in_doubt()) return;
    const bool no_leader =
        !parts_.member.serving() && core_.now.monotonic - parts_.member.unserved_since() >= core_.options.hold_max;
    // An empty tree would tell readers that everything has been deleted. It is empty after a restart, too, if all that we
    // have is in the log: only a leader can say what of that is committed.
    const bool has_state = core_.zab().hard_state().has_history &&
                           (core_.zxid_applied() != Zxid{} || core_.zab().zxid_proposed() == Zxid{});
    if (no_leader && core_.options.read_only_enabled && has_state) {
        begin_read_only(out);
    } else {
        turn_away_waiting(out);
    }
}

/// A new connection is not closed before it sends a frame: it might send a four-letter word.
void Resuming::turn_away_waiting(Outputs& out) {
    constexpr Millis kLookEvery{50};
    if (core_.now.monotonic < turn_away_at_) return;
    turn_away_at_ = core_.now.monotonic + kLookEvery;
    std::vector<ConnectionId> late;
    for (const auto& [id, client] : parts_.connections.all()) {
        const bool silent = client.phase == Client::Phase::kNew && client.held.empty();
        if (!silent && parts_.availability.waited_enough(client)) late.push_back(id);
    }
    std::ranges::sort(late);
    for (const auto id : late) parts_.disconnector.close(parts_.connections.at(id), out);
}

/// A client learns when it connects whether it may write, so it has to connect again.
void Resuming::begin_read_only(Outputs& out) {
    ZABD_ASSERT(!parts_.member.serving());
    parts_.read_only.begin();
    for (const auto id : parts_.connections.in_order())
        if (auto& client = parts_.connections.at(id); client.phase != Client::Phase::kNew)
            parts_.disconnector.close(client, out);
    out.items.emplace_back(Event{Event::Kind::kRole, SessionId::kNone, core_.zxid_applied(), "read-only: no leader",
                                 RoleTaken{.state = ServerState::kReadOnly}});
}

/// Closes read-only clients so that they reconnect read-write.
void Resuming::end_read_only(Outputs& out) {
    if (!parts_.read_only.active()) return;
    parts_.read_only.end();
    for (const auto id : parts_.connections.in_order())
        if (auto& client = parts_.connections.at(id); client.greeted_read_only) parts_.disconnector.close(client, out);
}

}  // namespace zabd::core
