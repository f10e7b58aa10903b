#include "zab/learner/replication_receiver.hpp"

#include "base/assert.hpp"
#include "base/bytes.hpp"
#include "base/text.hpp"
#include "wire/jute.hpp"
#include "wire/txns.hpp"
#include "zab/configuration.hpp"
#include "zab/events.hpp"
#include "zab/membership.hpp"
#include "zab/tenant_guard.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace zabd::zab {

using wire::PacketType;

namespace {

bool is_error(const wire::QuorumPacket& proposal) {
    const auto header = wire::decoded<wire::TxnHeader>(proposal.data.view());
    return header && header->type == wire::OpCode::kError;
}

}  // namespace

bool ReplicationReceiver::is_observer() const { return members_.joint().observers().contains(replica_.options().self); }

// --- DIFF, TRUNC and SNAP --------------------------------------------------------------------------------------------

void ReplicationReceiver::handle_sync_start(const wire::QuorumPacket& packet, Outputs& out) {
    if (promise_.phase() != Promise::Phase::kGiven || phase_ != Phase::kWaiting)
        return link_.reject("DIFF, TRUNC or SNAP");
    ZABD_ASSERT(replica_.hard_state().accepted_epoch == promise_.epoch());
    phase_ = Phase::kSyncing;
    if (packet.type == PacketType::kTrunc) truncate(packet.zxid, out);
    if (packet.type == PacketType::kSnap) receive_snapshot(packet, out);
    // What we have after DIFF, TRUNC or SNAP is committed once we get UPTODATE.
    acked_ = commit_seen_ = snapshot_ ? snapshot_->zxid : replica_.history().last();
}

void ReplicationReceiver::truncate(Zxid up_to, Outputs& out) {
    ZABD_ASSERT(promise_.phase() == Promise::Phase::kGiven);
    if (!replica_.history().holds(up_to))
        return link_.fail_by_leader("sent TRUNC to " + hex(up_to) + ", which is not in our history");
    if (up_to < replica_.committed())
        return link_.fail_by_leader("sent TRUNC to " + hex(up_to) + ", but all up to " + hex(replica_.committed()) +
                                    " is committed: has this ensemble lost transactions?");
    out.emplace_back(Note{"truncating our transaction log from " + hex(replica_.history().last()) + " to " +
                          hex(up_to) + ": the leader " + server_name(link_.leader()) + " does not have the rest"});
    replica_.truncate(up_to, out);
    // Our checkpoint may be a fuzzy snapshot. The truncated records were not committed, so it does not contain them,
    // and is consistent without them.
    if (hard_state_.snapshot_incomplete(replica_.log_state()))
        hard_state_.complete_fuzzy_snapshot(replica_.log_state(), out);
}

void ReplicationReceiver::receive_snapshot(const wire::QuorumPacket& packet, Outputs& out) {
    ZABD_ASSERT(promise_.phase() == Promise::Phase::kGiven);
    ZABD_ASSERT(!snapshot_);  // a link carries one at most
    const bool trusts_commits = !promise_.no_history() && !replica_.hard_state().provisional;
    if (trusts_commits && packet.zxid < replica_.committed())
        return link_.fail_by_leader("sent a snapshot up to " + hex(packet.zxid) + ", older than our committed " +
                                    hex(replica_.committed()));
    if (packet.zxid.epoch() > promise_.epoch())
        return link_.fail_by_leader("sent a snapshot up to " + hex(packet.zxid) + ", which is above its epoch " +
                                    std::to_string(promise_.epoch()));
    out.emplace_back(Note{"replacing our data up to " + hex(replica_.history().last()) + " with a snapshot up to " +
                          hex(packet.zxid) + " from the leader " + server_name(link_.leader())});
    phase_ = Phase::kReceiving;
    snapshot_ = Snapshot{.zxid = packet.zxid,
                         .fuzzy = !promise_.zabd_leader() || packet.data.view() == kFuzzySnapshot,
                         .since_uptime = replica_.uptime()};
    out.emplace_back(ReceiveSnapshot{link_.id(), packet.zxid, snapshot_->fuzzy});
}

void ReplicationReceiver::on(const SnapshotProgress& progress, Outputs& out) {
    ZABD_ASSERT(phase_ == Phase::kReceiving);
    ZABD_ASSERT(snapshot_.has_value());
    snapshot_->bytes += progress.bytes;
    if (progress.kind == SnapshotProgress::Kind::kBroken) return link_.fail_by_leader("sent a corrupt snapshot");
    if (progress.kind != SnapshotProgress::Kind::kComplete) return;
    phase_ = Phase::kSyncing;
    // This must be on disk before the snapshot replaces our history: a ZooKeeper leader's snapshot contains its tail,
    // committed or not, and is consistent only with the records that follow up to NEWLEADER.
    if (snapshot_->fuzzy) hard_state_.expect_fuzzy_snapshot(out);
    if (progress.has_tenants && replica_.options().enforces_tenants) hard_state_.set_has_tenants(true, out);
    replica_.install(snapshot_->zxid, out);
}

// --- records ---------------------------------------------------------------------------------------------------------

void ReplicationReceiver::handle_proposal(const wire::QuorumPacket& packet, Outputs& out) {
    if (phase_ < Phase::kSyncing) return link_.reject("PROPOSAL");
    const auto last = replica_.history().last();
    if (packet.zxid <= last) {
        // A ZooKeeper leader may send records again that we have, but only before NEWLEADER.
        const auto& history = replica_.history();
        const bool known = packet.zxid <= history.begin() || history.holds(packet.zxid);
        if (phase_ < Phase::kFlushing && known) return;
        if (!promise_.zabd_leader() && packet.zxid == last && is_error(packet))
            return handle_repeated_zxid(packet, out);
        return link_.fail_by_leader("proposed " + hex(packet.zxid) + " after " + hex(last));
    }
    if (!follows(last, packet.zxid))
        return link_.fail_by_leader("proposed " + hex(packet.zxid) + " after " + hex(last) + ": a proposal is missing");
    if (packet.zxid.epoch() > promise_.epoch())
        return link_.fail_by_leader("proposed " + hex(packet.zxid) + ", which is above its epoch " +
                                    std::to_string(promise_.epoch()));
    if (const auto appended = replica_.append({packet.zxid, packet.data}, out); !appended)
        return link_.fail_by_leader("proposed members that we cannot use: " + appended.error().where);
    // Before NEWLEADER, a later record may remove the tenant again. TenantsApplied will show that.
    if (!promise_.leader_enforces_tenants() && phase_ > Phase::kSyncing && replica_.last_tenant_added() == packet.zxid)
        return link_.fail_by_leader(std::string(kRefusedForTenants));
    if (promise_.zabd_leader() && phase_ > Phase::kSyncing && packet.type == PacketType::kProposal) observes_ = false;
}

/// A ZooKeeper 3.9 leader that cannot parse a write proposes an error for it with the last zxid again. Our log has no
/// place for that, and needs none: it changes nothing. The leader expects an ACK, and the write's client an answer.
void ReplicationReceiver::handle_repeated_zxid(const wire::QuorumPacket& packet, Outputs& out) {
    if (!observes_ && phase_ >= Phase::kAcked && acked_ >= packet.zxid)
        link_.send(PacketType::kAck, packet.zxid, {}, out);
    if (up_to_date())
        out.emplace_back(PacketForCore{link_.id(), link_.leader(), {PacketType::kProposal, packet.zxid, packet.data}});
}

void ReplicationReceiver::handle_commit(Zxid zxid, Outputs& out) {
    if (phase_ < Phase::kSyncing) return link_.reject("COMMIT");
    if (zxid > commit_seen_) {
        if (!replica_.history().holds(zxid))
            return link_.fail_by_leader("sent COMMIT " + hex(zxid) + ", which was not proposed");
        commit_seen_ = zxid;
    }
    ZABD_ASSERT(commit_seen_ <= replica_.history().last());
    if (!up_to_date()) return;
    commit(out);
    replica_.deliver(out);
}

/// Our log is a prefix of the leader's. Only COMMITANDACTIVATE commits a reconfig, because it names the next leader.
void ReplicationReceiver::follow_alive(Outputs& out) {
    const auto committed = std::min(link_.last_alive().committed, replica_.history().last());
    if (up_to_date() && committed > commit_seen_ && !members_.proposed()) handle_commit(committed, out);
}

void ReplicationReceiver::commit(Outputs& out) {
    ZABD_ASSERT(up_to_date());
    replica_.commit(commit_seen_, out);
    if (designated_) return link_.fail_by_leader("transfers leadership to " + server_name(*designated_));
    if (!promise_.zabd_leader() && !members_.proposed() && observes_ != is_observer())
        link_.fail("our role has changed");
}

void ReplicationReceiver::handle_activation(const wire::QuorumPacket& packet, Outputs& out) {
    wire::Decoder in(packet.data.view());
    const auto designated = server_id(in.get_long());
    if (in.failed() || !designated) return link_.reject("COMMITANDACTIVATE or INFORMANDACTIVATE");
    if (packet.type == PacketType::kInformAndActivate)
        handle_proposal({PacketType::kInform, packet.zxid, Bytes::copy_of(txn_in(packet))}, out);
    if (link_.failure()) return;
    if (designated != link_.leader()) designated_ = designated;
    handle_commit(packet.zxid, out);
}

// --- the end of the synchronisation ----------------------------------------------------------------------------------

void ReplicationReceiver::handle_members(const wire::QuorumPacket& packet, Outputs& out) {
    if (members_.fixed()) return;
    if (promise_.phase() != Promise::Phase::kGiven) return link_.reject("MEMBERS");
    auto members = Configuration::parse(MemberLists::without_former(packet.data.view()));
    if (!members) return link_.fail_by_leader("has members that we cannot use: " + members.error().where);
    if (members_.supersedes(members->text))
        return link_.fail_by_leader("uses an older membership: it needs reconfigEnabled=true");
    if (members_.is_stale_sole_voter(members->text)) return link_.fail_by_leader("considers itself the only voter");
    if (packet.type == PacketType::kMembers) {
        members_.learn(std::move(*members));
    } else if (members->version() <=
               std::max(start_of(promise_.epoch()), replica_.history().last())) {  // else a PROPOSAL follows
        members_.announce(std::move(*members));
    }
    hard_state_.save_members(out);
}

void ReplicationReceiver::handle_newleader(const wire::QuorumPacket& packet, Outputs& out) {
    if (phase_ != Phase::kSyncing || packet.zxid != start_of(promise_.epoch())) return link_.reject("NEWLEADER");
    members_.follow_lists(packet.data.view());
    handle_members(packet, out);
    if (link_.failure()) return;
    phase_ = Phase::kFlushing;
    flush_up_to_ = replica_.history().last();
    ZABD_ASSERT(commit_seen_ <= flush_up_to_);
    // We now have everything that a fuzzy snapshot needs, also if the leader fails now.
    if (snapshot_ && snapshot_->fuzzy) hard_state_.complete_fuzzy_snapshot(replica_.log_state(), out);
    acked_ = std::max(acked_, commit_seen_);
    save_epoch_when_durable(out);
}

void ReplicationReceiver::handle_up_to_date(Outputs& out) {
    if (promise_.early_up_to_date() && (phase_ == Phase::kFlushing || phase_ == Phase::kSavingEpoch)) {
        up_to_date_waits_ = true;
        return;
    }
    if (phase_ != Phase::kAcked) return link_.reject("UPTODATE");
    ZABD_ASSERT(replica_.hard_state().current_epoch == promise_.epoch());
    phase_ = Phase::kUpToDate;
    link_.send(PacketType::kAck, start_of(promise_.epoch()), {}, out);
    members_.commit_announced();
    hard_state_.save_members(out);
    commit(out);
    serve_from_ = replica_.committed();
    send_acks(out);
    replica_.deliver(out);
}

// --- the disk --------------------------------------------------------------------------------------------------------

void ReplicationReceiver::on_storage_progress(Instant now, Outputs& out) {
    if (phase_ == Phase::kFlushing) {
        save_epoch_when_durable(out);
    } else if (phase_ == Phase::kSavingEpoch && !hard_state_.saving()) {
        ZABD_ASSERT(replica_.durable() >= flush_up_to_);
        ZABD_ASSERT(replica_.hard_state().current_epoch == promise_.epoch());
        link_.reset_timeout(now);
        phase_ = Phase::kAcked;
        link_.send(PacketType::kAck, start_of(promise_.epoch()), {}, out);
        send_acks(out);
        if (up_to_date_waits_) handle_up_to_date(out);
    } else if (phase_ >= Phase::kAcked) {
        send_acks(out);
    }
}

/// Saves the current epoch as soon as all records from before NEWLEADER are durable.
void ReplicationReceiver::save_epoch_when_durable(Outputs& out) {
    ZABD_ASSERT(phase_ == Phase::kFlushing);
    if (replica_.disk().rewriting() || replica_.durable() < flush_up_to_) return;
    phase_ = Phase::kSavingEpoch;
    promise_.enter_epoch(flush_up_to_, snapshot_ && !snapshot_->fuzzy, out);
}

/// A ZooKeeper leader needs an ACK for each record. For a zabd leader, one ACK covers all records before it.
void ReplicationReceiver::send_acks(Outputs& out) {
    ZABD_ASSERT(phase_ >= Phase::kAcked);
    if (observes_ || hard_state_.saving_members()) return;
    if (promise_.zabd_leader()) {
        if (replica_.durable() > acked_) link_.send(PacketType::kAck, replica_.durable(), {}, out);
        acked_ = std::max(acked_, replica_.durable());
        return;
    }
    while (acked_ < replica_.durable()) {
        const auto* record = replica_.history().next(acked_);
        if (record == nullptr) break;
        acked_ = record->zxid;
        link_.send(PacketType::kAck, acked_, {}, out);
    }
}

}  // namespace zabd::zab
