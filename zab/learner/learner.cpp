#include "zab/learner/learner.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "zab/membership.hpp"

#include <cstdint>
#include <utility>

namespace zabd::zab {

using wire::PacketType;

Learner::Learner(Replica& replica, HardStateTracker& hard_state, ConfigurationTracker& members, const Lag& own_lag,
                 ServerId leader, Promise::Conditions conditions, Instant now)
    : replica_(replica),
      hard_state_(hard_state),
      own_lag_(own_lag),
      link_(replica, own_lag, leader, now),
      promise_(replica, hard_state, link_, conditions),
      receiver_(replica, hard_state, members, link_, promise_) {}

void Learner::end(Outputs& out) const {
    if (receiver_.phase() == ReplicationReceiver::Phase::kReceiving) out.emplace_back(DropSnapshot{});
    if (link_.id() != LinkId::kNone) out.emplace_back(CloseLink{link_.id(), failure().value_or("")});
}

// --- the link --------------------------------------------------------------------------------------------------------

void Learner::on(Instant now, const LinkOpened& opened, bool distant, Outputs& out) {
    ZABD_ASSERT(opened.dialled);
    if (!dialling()) {
        out.emplace_back(CloseLink{opened.link, "this server follows " + server_name(leader()) + " and does not lead"});
        return;
    }
    link_.open(now, opened.link);
    promise_.send_info(receiver_.observes(), distant, out);
}

void Learner::on(const DialFailed&) {
    if (dialling()) link_.fail("cannot connect to the leader " + server_name(leader()));
}

void Learner::on_leader_lost() {
    if (dialling()) link_.fail("lost the leader " + server_name(leader()) + " before it was reached");
}

void Learner::on(const LinkClosed& closed) {
    if (closed.link == link_.id()) link_.fail("lost the connection to the leader " + server_name(leader()));
}

void Learner::on(Instant now, const LinkActive& active) {
    if (active.link == link_.id()) link_.note_activity(now);
}

// --- packets and the disk --------------------------------------------------------------------------------------------

void Learner::on(Instant now, const Packet& packet, Outputs& out) {
    if (packet.link != link_.id() || failure()) return;
    link_.note_activity(now);
    handle(now, packet.packet, out);
}

void Learner::handle(Instant now, const wire::QuorumPacket& packet, Outputs& out) {
    switch (packet.type) {
        case PacketType::kLeaderInfo: return promise_.handle_leader_info(packet, receiver_.up_to_date(), out);
        case PacketType::kDiff:
        case PacketType::kTrunc:
        case PacketType::kSnap: return receiver_.handle_sync_start(packet, out);
        case PacketType::kProposal: return receiver_.handle_proposal(packet, out);
        case PacketType::kCommit: return receiver_.handle_commit(packet.zxid, out);
        case PacketType::kInform:
            receiver_.handle_proposal(packet, out);
            if (!failure()) receiver_.handle_commit(packet.zxid, out);
            return;
        case PacketType::kCommitAndActivate:
        case PacketType::kInformAndActivate: return receiver_.handle_activation(packet, out);
        case PacketType::kMembers: return receiver_.handle_members(packet, out);
        case PacketType::kNewLeader: return receiver_.handle_newleader(packet, out);
        case PacketType::kUpToDate: return receiver_.handle_up_to_date(out);
        case PacketType::kPing:
            if (promise_.zabd_leader()) hard_state_.set_mixed(!packet.data.view().empty(), replica_.log_state(), out);
            if (receiver_.up_to_date()) out.emplace_back(AnswerPing{link_.id(), packet.zxid});
            return;
        case PacketType::kAlive: link_.on_alive(now, packet.data.view(), out); return receiver_.follow_alive(out);
        case PacketType::kRevalidate:
        case PacketType::kSync:
        case PacketType::kCheckLine:
            if (receiver_.up_to_date() || packet.type == PacketType::kCheckLine)
                out.emplace_back(PacketForCore{link_.id(), leader(), packet});
            return;
        default:
            return link_.fail_by_leader("sent a packet of type " +
                                        std::to_string(static_cast<std::int32_t>(packet.type)) +
                                        ", which a learner does not accept");
    }
}

void Learner::on(Instant now, const SnapshotProgress& progress, Outputs& out) {
    if (progress.link != link_.id() || receiver_.phase() != ReplicationReceiver::Phase::kReceiving) return;
    link_.note_activity(now);
    receiver_.on(progress, out);
}

void Learner::on(Instant now, const HeartbeatReceived& received, Outputs& out) {
    if (received.from != leader() || failure()) return;
    link_.on_heartbeat(now, received.data, out);
    receiver_.follow_alive(out);
}

void Learner::on_storage_progress(Instant now, Outputs& out) {
    if (failure()) return;
    ZABD_ASSERT(promise_.phase() == Promise::Phase::kGiven ||
                receiver_.phase() == ReplicationReceiver::Phase::kWaiting);
    if (promise_.phase() != Promise::Phase::kSaving) return receiver_.on_storage_progress(now, out);
    if (hard_state_.saving()) return;
    link_.reset_timeout(now);
    promise_.send_ack_epoch(out);
}

// --- timeouts --------------------------------------------------------------------------------------------------------

void Learner::tick(Instant now, bool serving, Outputs& out) {
    ZABD_ASSERT(!serving || receiver_.up_to_date());
    using enum ReplicationReceiver::Phase;
    const auto& options = replica_.options();
    const auto phase = receiver_.phase();
    const bool syncing = phase < kAcked;
    if (phase == kFlushing || phase == kSavingEpoch) link_.reset_timeout(now);
    if (promise_.zabd_leader() && phase > kWaiting && syncing) link_.report_progress(now, out);
    const auto limit = syncing ? options.init_timeout() : options.sync_timeout();
    link_.send_alive(now, out);
    if (!receiver_.up_to_date()) check_link();
    check_lag(serving ? options.sync_timeout() : options.init_timeout());
    if (link_.silent_for(now) > limit)
        link_.fail("the leader " + server_name(leader()) + " has been silent for more than " +
                   std::to_string(limit.count()) + (syncing ? " ms (initLimit)" : " ms (syncLimit)"));
}

/// A new link would be as slow, and meanwhile nobody would report our clients' sessions. But if this machine is slow,
/// its clients are better off at another one. ZooKeeper sends no revocations, so under it they could miss the loss of a lock for too long.
void Learner::check_lag(Millis limit) {
    const auto now = replica_.uptime();
    local_lag_.measure(now,
                       {replica_.committed(), std::min(replica_.durable(), replica_.delivered()), replica_.stalled()});
    if (std::exchange(received_, replica_.history().last()) != replica_.history().last()) received_at_ = now;
    if (own_lag_.current() <= limit) return;
    const bool only_link_is_slow = local_lag_.current() <= Lag::kSlow && now - received_at_ <= limit;
    if (!only_link_is_slow || !link_.sends_heartbeats())
        link_.fail(own_lag_.text(replica_.stalled(), replica_.disk().full()));
}

/// A zabd leader sends ALIVE as soon as it has our FOLLOWERINFO, but not during a snapshot. The timeout grows with the
/// time spent on the snapshot, because a reconnect would have to repeat that work.
void Learner::check_link() {
    const auto silence = replica_.options().silence;
    const bool expects_alive = promise_.zabd_leader() && promise_.phase() == Promise::Phase::kInfoSent;
    if (silence == Millis(0) || !(link_.sends_heartbeats() || expects_alive)) return;
    auto limit = replica_.options().election_timeout();
    if (receiver_.phase() == ReplicationReceiver::Phase::kReceiving)
        limit += link_.heard_uptime() - receiver_.snapshot()->since_uptime;
    if (replica_.uptime() - link_.heard_uptime() > limit)
        link_.fail_by_leader("has sent nothing for more than " + std::to_string(limit.count()) + " ms");
}

Zxid Learner::committed_known() const {
    return std::max(replica_.committed(), receiver_.up_to_date() ? link_.last_alive().committed : Zxid{});
}

bool Learner::may_serve() const {
    return receiver_.may_serve() && own_lag_.current() <= replica_.options().serving_lag_max();
}

/// While a snapshot is sent, its progress counts instead.
bool Learner::misses_leader() const {
    const auto silence = replica_.options().silence;
    if (!link_.sends_heartbeats() || failure() || silence == Millis(0) ||
        receiver_.phase() == ReplicationReceiver::Phase::kReceiving)
        return false;
    return replica_.uptime() - link_.heard_uptime() > silence ||
           (receiver_.up_to_date() && link_.last_alive().partitioned);
}

void Learner::leave_missed_leader(const std::string& why) {
    ZABD_ASSERT(misses_leader());
    link_.fail("the leader " + server_name(leader()) +
               (link_.last_alive().partitioned ? " hears no quorum, " : " is silent, ") + why);
}

// --- status ----------------------------------------------------------------------------------------------------------

Role Learner::role() const {
    const bool observes = replica_.members().committed().membership.observers().contains(replica_.options().self);
    return observes ? Role::kObserving : Role::kFollowing;
}

std::string Learner::why_not_serving() const {
    using enum ReplicationReceiver::Phase;
    const auto whom = "the leader " + server_name(leader());
    const auto waits_for_disk = [&] {
        const auto stall = stall_text(replica_.stalled());
        return "following " + whom + (stall.empty() ? ", and writing to our disk." : ", but " + stall + ".");
    };
    if (dialling()) return "connecting to " + whom + ".";
    if (promise_.phase() == Promise::Phase::kSaving) return waits_for_disk();
    switch (receiver_.phase()) {
        case kWaiting:
            return whom +
                   " is elected, and waits for a quorum or prepares our synchronisation. If that lasts, its status "
                   "says why.";
        case kReceiving:
            return "receiving a snapshot from " + whom + ": " + std::to_string(receiver_.snapshot()->bytes >> 20) +
                   " MiB so far.";
        case kSyncing:
            return "receiving transactions from " + whom + ": now at " + hex(replica_.history().last()) + ".";
        case kFlushing:
        case kSavingEpoch: return waits_for_disk();
        case kAcked: return "synchronised with " + whom + ", which is still waiting for a quorum.";
        case kUpToDate: break;
    }
    return "following " + whom + ", and still applying what was committed before.";
}

}  // namespace zabd::zab
