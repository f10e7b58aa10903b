#include "zab/learner/learner.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "wire/ensemble_key.hpp"
#include "wire/jute.hpp"
#include "wire/txns.hpp"
#include "zab/alive.hpp"
#include "zab/snapshot_note.hpp"
#include "zab/unserved_report.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {

using wire::PacketType;

namespace {

bool is_error(const wire::QuorumPacket& proposal) {
    const auto header = wire::decoded<wire::TxnHeader>(proposal.data.view());
    return header && header->type == wire::OpCode::kError;
}

}  // namespace

Learner::Learner(Replica& replica, ServerId leader, Standing standing)
    : replica_(replica),
      leader_(leader),
      no_history_(standing.no_history),
      forms_new_(standing.forms_new),
      observes_(is_observer()),
      zabd_(standing.zabd_leader),
      commit_seen_(replica.committed()),
      acked_(replica.history().last()) {}

void Learner::begin(Instant now, Outputs& out) {
    heard_ = progress_sent_ = now;
    delivered_lived_ = replica_.lived();
    out.emplace_back(DialLeader{leader_});
}

void Learner::end(Outputs& out) {
    if (phase_ == Phase::kReceiving) out.emplace_back(DropSnapshot{});
    if (link_ != LinkId::kNone) out.emplace_back(CloseLink{link_, failure_.value_or("")});
}

void Learner::send(PacketType type, Zxid zxid, Bytes data, Outputs& out) const {
    out.emplace_back(SendPacket{link_, {type, zxid, std::move(data)}});
}

// --- the link --------------------------------------------------------------------------------------------------------

void Learner::on(Instant now, const LinkOpened& opened, Outputs& out) {
    if (!opened.dialled || phase_ != Phase::kDialling) {
        out.emplace_back(CloseLink{opened.link, "this server follows " + server_name(leader_) + " and does not lead"});
        return;
    }
    link_ = opened.link;
    hear(now);
    phase_ = Phase::kInfoSent;
    const auto self = static_cast<std::int64_t>(replica_.options().self);
    const auto last = replica_.history().last();
    const auto identity = last == Zxid{} ? Identity{} : replica_.identity();
    const wire::LearnerInfo info{
        .server = self,
        .config_version = static_cast<std::int64_t>(replica_.members().committed().version().value),
        .zabd = true,
        .no_history = no_history_,
        .mixed = replica_.hard_state().mixed(),
        .provisional = replica_.hard_state().provisional,
        .intact = !no_history_ || forms_new_,
        .knows_alive = true,
        .ensemble = identity.ensemble,
        .reconfigures = !replica_.members().fixed(),
        .multi_address = replica_.options().multi_address,
        .priority = replica_.options().priority,
        .recorded = replica_.recorded(),
        .history = identity.unused ? HistoryId::kNone : identity.history};
    send(observes_ ? PacketType::kObserverInfo : PacketType::kFollowerInfo,
         start_of(replica_.hard_state().accepted_epoch), encoded_info(info), out);
}

void Learner::on(const DialFailed&) {
    if (phase_ == Phase::kDialling) fail("cannot connect to the leader " + server_name(leader_));
}

void Learner::on_leader_lost() {
    if (phase_ == Phase::kDialling) fail("lost the leader " + server_name(leader_) + " before it was reached");
}

void Learner::on(const LinkClosed& closed) {
    if (closed.link == link_) fail("lost the connection to the leader " + server_name(leader_));
}

void Learner::tick(Instant now, Outputs& out) {
    const auto& options = replica_.options();
    const bool loading = phase_ == Phase::kFlushing || phase_ == Phase::kSavingEpoch;
    if (loading) heard_ = now;  // the leader is waiting for us
    const bool progressing = phase_ > Phase::kEpochAcked && phase_ < Phase::kAcked && heard_ > progress_sent_;
    if (zabd_ && progressing && now - progress_sent_ >= options.tick / 2) {
        progress_sent_ = now;
        send(PacketType::kPing, Zxid{}, Bytes::copy_of(""), out);
    }
    const bool syncing = phase_ < Phase::kAcked;
    const auto limit = replica_.ticks(syncing ? options.init_limit : options.sync_limit);
    send_alive(now, out);
    check_link();
    check_disk(now, limit);
    if (now - heard_ > limit)
        fail("the leader " + server_name(leader_) + " has been silent for more than " + std::to_string(limit.count()) +
             (syncing ? " ms (initLimit)" : " ms (syncLimit)"));
}

void Learner::send_alive(Instant now, Outputs& out) {
    if (!alive_ || now - alive_sent_ < kAliveEvery) return;
    alive_sent_ = now;
    if (!contact_.exists())
        return send(PacketType::kAlive, Zxid{}, replica_.disk().full() ? Bytes::copy_of(kDiskFull) : Bytes{}, out);
    auto alive = contact_.next(now, now);
    alive.disk_full = replica_.disk().full();
    send(PacketType::kAlive, Zxid{}, Bytes::copy_of(wire::encoded(alive)), out);
}

/// A zabd leader sends ALIVE as soon as it has our FOLLOWERINFO, but not during a snapshot. The longer that has taken,
/// the more a new link would cost.
void Learner::check_link() {
    const auto silence = replica_.options().silence;
    if (silence == Millis(0) || !(alive_ || (zabd_ && phase_ == Phase::kInfoSent))) return;
    auto limit = phase_ == Phase::kUpToDate ? 2 * silence : replica_.options().election_patience();
    if (phase_ == Phase::kReceiving) limit += heard_lived_ - receiving_since_;
    if (replica_.lived() - heard_lived_ > limit)
        fail_leader("has sent nothing for more than " + std::to_string(limit.count()) + " ms");
}

/// Reports of the log may be delayed for a checkpoint that gets nowhere, so what is delivered counts too.
void Learner::check_disk(Instant now, Millis limit) {
    const auto delivered = replica_.delivered();
    if (std::exchange(delivered_, delivered) != delivered || delivered == replica_.committed() || !up_to_date() ||
        replica_.deliveries_held())
        delivered_lived_ = replica_.lived();
    if (replica_.stalled(now) > limit || replica_.lived() - delivered_lived_ > limit)
        fail(std::string(replica_.disk().full() ? "our disk is full, and" : "our disk") +
             " has not finished a write for more than " + std::to_string(limit.count()) + " ms");
}

/// Other leaders do not say what they have heard. One without ALIVE speaks only twice a tick.
Instant Learner::confirmed_at(Instant now) const {
    if (contact_.exists()) return contact_.confirmed_at().value_or(Instant::min());
    return alive_ ? heard_ : std::min(heard_ + replica_.options().tick / 2, now);
}

void Learner::hear(Instant now) {
    heard_ = now;
    heard_lived_ = replica_.lived();
}

void Learner::on(Instant now, const LinkActive& active) {
    if (active.link == link_) hear(now);
}

/// While a snapshot is sent, its progress counts instead.
bool Learner::misses_leader() const {
    const auto silence = replica_.options().silence;
    return alive_ && !failure_ && silence != Millis(0) && phase_ != Phase::kReceiving &&
           replica_.lived() - heard_lived_ > silence;
}

void Learner::leave_silent_leader() {
    fail("the leader " + server_name(leader_) + " is silent, and a quorum misses it");
}

std::string Learner::why_not_serving(Instant now) const {
    const auto leader = "the leader " + server_name(leader_);
    switch (phase_) {
        case Phase::kDialling: return "connecting to " + leader + ".";
        case Phase::kInfoSent:
        case Phase::kEpochAcked: return leader + " is elected, and waits for a quorum or prepares our synchronisation.";
        case Phase::kReceiving:
            return "receiving a snapshot from " + leader + ": " + std::to_string(snapshot_bytes_ >> 20) +
                   " MiB so far.";
        case Phase::kSyncing:
            return "receiving transactions from " + leader + ": now at " + hex(replica_.history().last()) + ".";
        case Phase::kPromising:
        case Phase::kFlushing:
        case Phase::kSavingEpoch:
            return "following " + leader + ", but our disk has not finished a write for " +
                   seconds_text(replica_.stalled(now)) + ".";
        case Phase::kAcked: return "synchronised with " + leader + ", for which no quorum is synchronised yet.";
        case Phase::kUpToDate: break;
    }
    return "following " + leader + ", and still applying what was committed before.";
}

// --- packets ---------------------------------------------------------------------------------------------------------

void Learner::on(Instant now, const Packet& packet, Outputs& out) {
    if (packet.link != link_ || failure_) return;
    hear(now);
    handle(now, packet.packet, out);
}

void Learner::handle(Instant now, const wire::QuorumPacket& packet, Outputs& out) {
    switch (packet.type) {
        case PacketType::kLeaderInfo: return handle_leader_info(packet, out);
        case PacketType::kDiff:
        case PacketType::kTrunc:
        case PacketType::kSnap: return handle_sync_start(now, packet, out);
        case PacketType::kProposal: return handle_proposal(now, packet, out);
        case PacketType::kCommit: return handle_commit(packet.zxid, out);
        case PacketType::kInform:
            handle_proposal(now, packet, out);
            if (!failure_) handle_commit(packet.zxid, out);
            return;
        case PacketType::kCommitAndActivate:
        case PacketType::kInformAndActivate: return handle_activation(now, packet, out);
        case PacketType::kMembers: return handle_members(packet, out);
        case PacketType::kNewLeader: return handle_newleader(packet, out);
        case PacketType::kUpToDate: return handle_up_to_date(out);
        case PacketType::kPing:
            if (zabd_) replica_.set_mixed(!packet.data.view().empty(), out);
            if (phase_ == Phase::kUpToDate) out.emplace_back(AnswerPing{link_, packet.zxid});
            return;
        case PacketType::kAlive:
            if (const auto alive = wire::decoded<wire::Alive>(packet.data.view())) contact_.on(now, *alive);
            alive_ = true;
            return send_alive(now, out);
        case PacketType::kRevalidate:
        case PacketType::kSync:
            if (phase_ == Phase::kUpToDate) out.emplace_back(PacketForCore{link_, leader_, packet});
            return;
        default:
            return fail_leader("sent a packet of type " + std::to_string(static_cast<std::int32_t>(packet.type)) +
                               ", which is not for a learner");
    }
}

void Learner::handle_leader_info(const wire::QuorumPacket& packet, Outputs& out) {
    const auto info = wire::decode_leader_info(packet.data.view());
    if (phase_ == Phase::kUpToDate && secret_ && info && info->secret && info->secret != secret_) {  // a renewed key
        auto state = replica_.hard_state();
        secret_ = state.secret = *info->secret;
        return replica_.save(state, out);
    }
    if (phase_ != Phase::kInfoSent || !info || packet.zxid.counter() != 0) return fail_unexpected("LEADERINFO");
    epoch_ = packet.zxid.epoch();
    zabd_ = info->secret || info->withholds_secret;
    const auto known = std::max(replica_.hard_state().accepted_epoch, replica_.history().last().epoch());
    if (epoch_ < known)
        return fail_leader("leads in the old epoch " + std::to_string(epoch_) + ": we know of " +
                           std::to_string(known));
    if (epoch_ >= kEpochMax) return fail_leader("leads in epoch " + std::to_string(epoch_) + ", which is out of range");
    secret_ = info->secret;
    lineage_ = info->lineage;
    recorded_ = info->recorded;
    replica_.set_mixed(!zabd_ || info->mixed, out);
    auto state = replica_.hard_state();
    // Before the first record: with a sibling's records under our own id, we would stay apart from it after a crash.
    if (secret_ && state.lineage.unused(replica_.history().last())) state.lineage.id = lineage_.id;
    // If we promised this epoch before, perhaps to another leader, the promise does not count again.
    promise_counts_ = epoch_ > state.accepted_epoch;
    if (!promise_counts_ && state == replica_.hard_state()) return send_ack_epoch(out);
    phase_ = Phase::kPromising;
    state.accepted_epoch = epoch_;
    // From here on our empty log counts as a valid history, even if this leader fails.
    if (forms_new_ && (info->forms_new || !zabd_)) {
        state.secret = secret_.value_or(state.secret);
        wire::mark_as_new(state.secret);
    }
    replica_.save(state, out);
}

void Learner::send_ack_epoch(Outputs& out) {
    phase_ = Phase::kEpochAcked;
    std::string data;
    wire::Encoder encoder(data);
    const auto& state = replica_.hard_state();
    const bool unfinished = replica_.history().last() < state.fuzzy_until;
    const auto current = unfinished ? 0 : static_cast<std::int32_t>(state.current_epoch);
    encoder.put_int(promise_counts_ ? current : -1);
    // Report no history where a ZooKeeper leader would otherwise have us truncate to before the beginning of our log.
    const auto last = replica_.history().last();
    const bool unknown =
        (no_history_ && (last != Zxid{} || (!zabd_ && !forms_new_))) || (!zabd_ && replica_.hard_state().provisional);
    send(PacketType::kAckEpoch, unknown ? kZxidUnknown : last, Bytes::copy_of(data), out);
}

/// The leader begins our synchronisation with DIFF, TRUNC or SNAP.
void Learner::handle_sync_start(Instant now, const wire::QuorumPacket& packet, Outputs& out) {
    if (phase_ != Phase::kEpochAcked) return fail_unexpected("DIFF, TRUNC or SNAP");
    phase_ = Phase::kSyncing;
    if (packet.type == PacketType::kTrunc) {
        if (!replica_.history().holds(packet.zxid))
            return fail_leader("sent TRUNC to " + hex(packet.zxid) + ", which is not in our history");
        if (packet.zxid < replica_.committed())
            return fail_leader("sent TRUNC to " + hex(packet.zxid) + ", but all up to " + hex(replica_.committed()) +
                               " is committed: has this ensemble lost transactions?");
        out.emplace_back(Note{"cutting our log back from " + hex(replica_.history().last()) + " to " +
                              hex(packet.zxid) + ": the leader " + server_name(leader_) + " does not have the rest"});
        replica_.truncate(now, packet.zxid, out);
        // Our checkpoint may be a fuzzy snapshot. The truncated records were not committed, so it does not contain
        // them, and is consistent without them.
        if (packet.zxid < replica_.hard_state().fuzzy_until) save_fuzzy_until(packet.zxid, out);
    } else if (packet.type == PacketType::kSnap) {
        const bool sure = !no_history_ && !replica_.hard_state().provisional;
        if (sure && packet.zxid < replica_.committed())
            return fail_leader("sent a snapshot up to " + hex(packet.zxid) + ", older than our committed " +
                               hex(replica_.committed()));
        if (packet.zxid.epoch() > epoch_)
            return fail_leader("sent a snapshot up to " + hex(packet.zxid) + ", which is above its epoch " +
                               std::to_string(epoch_));
        out.emplace_back(Note{"replacing our data up to " + hex(replica_.history().last()) + " with a snapshot up to " +
                              hex(packet.zxid) + " from the leader " + server_name(leader_)});
        phase_ = Phase::kReceiving;
        receiving_since_ = replica_.lived();
        snapshot_ = packet.zxid;
        fuzzy_ = !zabd_ || packet.data.view() == kFuzzySnapshot;
        out.emplace_back(ReceiveSnapshot{link_, packet.zxid, fuzzy_});
    }
    // What we have after DIFF, TRUNC or SNAP is committed once we get UPTODATE.
    acked_ = commit_seen_ = packet.type == PacketType::kSnap ? packet.zxid : replica_.history().last();
}

void Learner::on(Instant now, const SnapshotProgress& progress, Outputs& out) {
    if (progress.link != link_ || phase_ != Phase::kReceiving) return;
    hear(now);
    snapshot_bytes_ += progress.bytes;
    if (progress.kind == SnapshotProgress::Kind::kBroken) return fail_leader("sent a broken snapshot");
    if (progress.kind != SnapshotProgress::Kind::kWhole) return;
    phase_ = Phase::kSyncing;
    installed_ = true;
    // This must be on disk before the snapshot replaces our history: a ZooKeeper leader's snapshot contains its tail,
    // committed or not, and is consistent only with the records that follow up to NEWLEADER.
    if (fuzzy_) save_fuzzy_until(kZxidUnknown, out);
    replica_.install(now, snapshot_, out);
}

void Learner::save_fuzzy_until(Zxid until, Outputs& out) {
    auto state = replica_.hard_state();
    state.fuzzy_until = until;
    if (until == kZxidUnknown) state.provisional = true;
    replica_.save(state, out);
}

void Learner::handle_proposal(Instant now, const wire::QuorumPacket& packet, Outputs& out) {
    if (phase_ < Phase::kSyncing) return fail_unexpected("PROPOSAL");
    const auto last = replica_.history().last();
    if (packet.zxid <= last) {
        // A ZooKeeper leader may send records again that we have, but only before NEWLEADER.
        const auto& history = replica_.history();
        const bool known = packet.zxid <= history.begin() || history.holds(packet.zxid);
        if (phase_ < Phase::kFlushing && known) return;
        if (!zabd_ && packet.zxid == last && is_error(packet)) return handle_repeated_zxid(packet, out);
        return fail_leader("proposed " + hex(packet.zxid) + " after " + hex(last));
    }
    if (!follows(last, packet.zxid))
        return fail_leader("proposed " + hex(packet.zxid) + " after " + hex(last) + ": a proposal is missing");
    if (packet.zxid.epoch() > epoch_)
        return fail_leader("proposed " + hex(packet.zxid) + ", which is above its epoch " + std::to_string(epoch_));
    if (const auto appended = replica_.append(now, {packet.zxid, packet.data}, out); !appended)
        return fail_leader("proposed members that we cannot use: " + appended.error().where);
    if (zabd_ && phase_ > Phase::kSyncing && packet.type == PacketType::kProposal) observes_ = false;
}

/// A ZooKeeper 3.9 leader that cannot parse a write proposes an error for it with the last zxid once more. Our log has no
/// place for that, and needs none: it changes nothing. The leader expects an ACK, and the write's client an answer.
void Learner::handle_repeated_zxid(const wire::QuorumPacket& packet, Outputs& out) {
    if (!observes_ && phase_ >= Phase::kAcked && acked_ >= packet.zxid) send(PacketType::kAck, packet.zxid, {}, out);
    if (up_to_date())
        out.emplace_back(PacketForCore{link_, leader_, {PacketType::kProposal, packet.zxid, packet.data}});
}

void Learner::handle_commit(Zxid zxid, Outputs& out) {
    if (phase_ < Phase::kSyncing) return fail_unexpected("COMMIT");
    if (zxid > commit_seen_) {
        if (!replica_.history().holds(zxid))
            return fail_leader("sent COMMIT " + hex(zxid) + ", which was not proposed");
        commit_seen_ = zxid;
    }
    ZABD_ASSERT(commit_seen_ <= replica_.history().last());
    if (phase_ != Phase::kUpToDate) return;
    commit(out);
    replica_.deliver(out);
}

void Learner::commit(Outputs& out) {
    replica_.commit(commit_seen_, out);
    if (designated_) return fail_leader("hands over to " + server_name(*designated_));
    if (!zabd_ && !replica_.members().proposed() && observes_ != is_observer()) fail("our role has changed");
}

/// The commit of a reconfig, which names the leader of the new members.
void Learner::handle_activation(Instant now, const wire::QuorumPacket& packet, Outputs& out) {
    wire::Decoder in(packet.data.view());
    const auto designated = server_id(in.get_long());
    if (in.failed() || !designated) return fail_unexpected("COMMITANDACTIVATE or INFORMANDACTIVATE");
    if (packet.type == PacketType::kInformAndActivate)
        handle_proposal(now, {PacketType::kInform, packet.zxid, Bytes::copy_of(txn_in(packet))}, out);
    if (failure_) return;
    if (designated != leader_) designated_ = designated;
    handle_commit(packet.zxid, out);
}

/// MEMBERS has the committed ones, NEWLEADER the latest that the leader knows.
void Learner::handle_members(const wire::QuorumPacket& packet, Outputs& out) {
    if (replica_.members().fixed()) return;
    if (phase_ < Phase::kEpochAcked) return fail_unexpected("MEMBERS");
    auto members = Configuration::parse(packet.data.view());
    if (!members) return fail_leader("has members that we cannot use: " + members.error().where);
    if (replica_.members().outdate(members->text))
        return fail_leader("goes by older members: it needs reconfigEnabled=true");
    if (packet.type == PacketType::kMembers) {
        replica_.members().learn(std::move(*members));
    } else if (members->version() <=
               std::max(start_of(epoch_), replica_.history().last())) {  // else a PROPOSAL follows
        replica_.members().announce(std::move(*members));
    }
    replica_.save_members(out);
}

void Learner::handle_newleader(const wire::QuorumPacket& packet, Outputs& out) {
    if (phase_ != Phase::kSyncing || packet.zxid != start_of(epoch_)) return fail_unexpected("NEWLEADER");
    handle_members(packet, out);
    if (failure_) return;
    phase_ = Phase::kFlushing;
    flush_up_to_ = replica_.history().last();
    // We now have everything that a fuzzy snapshot needs, also if the leader fails now.
    if (installed_ && fuzzy_) save_fuzzy_until(flush_up_to_, out);
    acked_ = std::max(acked_, commit_seen_);
    save_epoch_when_durable(out);
}

void Learner::handle_up_to_date(Outputs& out) {
    if (phase_ != Phase::kAcked) return fail_unexpected("UPTODATE");
    phase_ = Phase::kUpToDate;
    send(PacketType::kAck, start_of(epoch_), {}, out);
    replica_.members().commit_announced();
    replica_.save_members(out);
    commit(out);
    serve_from_ = replica_.committed();
    send_acks(out);
    replica_.deliver(out);
}

// --- the disk --------------------------------------------------------------------------------------------------------

void Learner::on_disk(Instant now, Outputs& out) {
    if (failure_) return;
    if (phase_ == Phase::kPromising && !replica_.disk().saving()) {
        heard_ = now;
        send_ack_epoch(out);
    } else if (phase_ == Phase::kFlushing) {
        save_epoch_when_durable(out);
    } else if (phase_ == Phase::kSavingEpoch && !replica_.disk().saving()) {
        heard_ = now;
        phase_ = Phase::kAcked;
        send(PacketType::kAck, start_of(epoch_), {}, out);
        send_acks(out);
    } else if (phase_ >= Phase::kAcked) {
        send_acks(out);
    }
}

/// Saves the current epoch as soon as all records from before NEWLEADER are durable.
void Learner::save_epoch_when_durable(Outputs& out) {
    if (replica_.disk().rewriting() || replica_.durable() < flush_up_to_) return;
    phase_ = Phase::kSavingEpoch;
    auto state = replica_.hard_state();
    state.current_epoch = epoch_;
    state.has_history = true;
    if (installed_ && !fuzzy_) {
        state.fuzzy_until = Zxid{};
        state.provisional = false;
    }
    // The key is saved together with the history, not earlier: if this leader had failed before, the ensemble must not
    // use its key.
    if (secret_) adopt_identity(state, *secret_, lineage_);
    replica_.save(state, out);
    replica_.set_recorded(recorded_);
}

/// A ZooKeeper leader needs an ACK for each record. For a zabd leader, one ACK covers all records before it.
void Learner::send_acks(Outputs& out) {
    if (observes_ || replica_.disk().saving_members()) return;
    if (zabd_) {
        if (replica_.durable() > acked_) send(PacketType::kAck, replica_.durable(), {}, out);
        acked_ = std::max(acked_, replica_.durable());
        return;
    }
    while (acked_ < replica_.durable()) {
        const auto* record = replica_.history().next(acked_);
        if (record == nullptr) break;
        acked_ = record->zxid;
        send(PacketType::kAck, acked_, {}, out);
    }
}

}  // namespace zabd::zab
