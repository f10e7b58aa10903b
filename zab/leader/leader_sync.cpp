// Leader: discovery of the epoch, and synchronisation of its learners.
#include "base/assert.hpp"
#include "base/text.hpp"
#include "wire/ensemble_key.hpp"
#include "wire/jute.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/leader/leader.hpp"
#include "zab/snapshot_note.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace zabd::zab {

using wire::PacketType;

namespace {

std::string sync_note(const SyncPlan& plan, const std::string& name, Zxid last, Zxid log_begin) {
    if (last == kZxidUnknown) return name + " has no history that it can keep: sending SNAP";
    const auto at = name + " is at " + hex(last);
    switch (plan.kind) {
        case SyncPlan::Kind::kDiff: return at + ": sending DIFF up to " + hex(plan.zxid);
        case SyncPlan::Kind::kTrunc: return at + ", which is not in our history: sending TRUNC to " + hex(plan.zxid);
        case SyncPlan::Kind::kSnap: break;
    }
    if (last < log_begin) return at + ", and our log begins after " + hex(log_begin) + ": sending SNAP";
    return at + ", which DIFF or TRUNC cannot bring to our history: sending SNAP";
}

/// For a leader whose voters are all present, but without a quorum that has a history.
std::string loss_note(const std::set<ServerId>& voters, const std::set<ServerId>& with_history, Zxid last) {
    std::string empty;
    for (const auto voter : voters)
        if (!with_history.contains(voter)) empty += " " + server_name(voter);
    return "most voters have no data:" + empty + ". The ensemble goes on from zxid=" + hex(last) +
           ", the newest that is left. If they had acknowledged later writes, those are lost: compare this zxid with "
           "your archive";
}

}  // namespace

// --- discovery -------------------------------------------------------------------------------------------------------

void Leader::handle_info(Instant now, Learner& learner, const wire::QuorumPacket& packet, Outputs& out) {
    const auto info = wire::decode_learner_info(packet.data.view());
    if (learner.phase != LearnerPhase::kNew || !info)
        return drop(now, learner, "sent a malformed FOLLOWERINFO, or a second one", out);
    const auto server = server_id(info->server);
    if (!server)
        return drop(now, learner, "has the number " + std::to_string(info->server) + ", which no server can have", out);
    if (*server == self())
        return drop(now, learner, "has our own number: check myid on " + server_name(*server) + " and there", out);
    if (info->too_old) return drop(now, learner, "(" + server_name(*server) + ") " + kTooOld, out);
    if (packet.zxid.epoch() >= kEpochMax)
        return drop(now, learner,
                    "(" + server_name(*server) + ") has accepted epoch " + std::to_string(packet.zxid.epoch()) +
                        ", which is out of range",
                    out);
    for (const auto& [link, other] : learners_) {
        if (link == learner.link || other.phase == LearnerPhase::kNew || other.server != *server) continue;
        drop(now, other, "has connected again: closing its older link", out);
        break;
    }
    learner.server = *server;
    learner.observes = packet.type == PacketType::kObserverInfo;
    learner.reconfigures = info->reconfigures;
    learner.multi_address = info->multi_address || !info->zabd;
    learner.priority = info->priority;
    set_role(now, learner);
    learner.zabd = info->zabd;
    learner.knows_alive = info->knows_alive;
    learner.recorded = info->recorded;
    learner.no_history = info->no_history && !(info->intact && history_initial_ == Zxid{});
    learner.provisional = info->provisional;
    learner.phase = LearnerPhase::kInfo;
    if (foreign({.ensemble = info->ensemble, .history = info->history}, replica_.identity())) {
        if (!established() && history_initial_ == Zxid{})
            return fail(learner.name() + " has a history, and we have none");
        return drop(now, learner, "has the history of another ensemble", out);
    }
    if (!members().fixed() && std::cmp_greater(info->config_version, members().committed().version().value)) {
        if (!established()) return fail(learner.name() + " knows newer members than we");
        return drop(now, learner, "knows newer members than we", out);
    }
    // Versions without ALIVE take a leader that sends no key for a ZooKeeper server.
    if (learner.zabd && learner.exposed && (info->no_history || !info->knows_alive))
        return drop(now, learner,
                    "needs the key of session passwords, but connects without TLS: set sslQuorum=true there", out);
    // Where members may change, every learner may become one.
    const bool member = learner.votes || membership().observers().contains(*server) || !members().fixed();
    const bool mixed_before = replica_.hard_state().mixed();
    if (member && (!info->zabd || info->mixed)) set_mixed(true, out);
    if (mixed_before != replica_.hard_state().mixed() && phase_ == Phase::kServing &&
        replica_.options().zookeeper_delay)
        zookeeper_from_ = now + replica_.options().zookeeper_delay();
    if (phase_ == Phase::kCollecting) {
        if (member) accepted_max_ = std::max(accepted_max_, packet.zxid.epoch());
        // A voter that lost its disk no longer knows what it promised.
        if (learner.votes) infos_.add(*server, !learner.no_history);
        return choose_epoch(out);
    }
    // If it accepted a later epoch, from a leader that did not succeed, it will never follow us in ours. The next epoch
    // that we choose will be above both.
    replica_.note_epoch(member ? packet.zxid.epoch() : 0);
    if (member && packet.zxid.epoch() > epoch_)
        return fail(learner.name() + " has accepted epoch " + std::to_string(packet.zxid.epoch()) + ", and ours is " +
                    std::to_string(epoch_));
    if (phase_ < Phase::kPromised) return;
    if (learner.zabd || now >= zookeeper_from_) return send_leader_info(now, learner, out);
    out.emplace_back(Note{learner.name() + " is a ZooKeeper server: it joins in " +
                          std::to_string((zookeeper_from_ - now).count()) +
                          " ms, when clients have passwords that it accepts"});
}

/// The ensemble serves without them, so they can wait.
void Leader::admit_zookeeper(Instant now, Outputs& out) {
    if (phase_ != Phase::kServing || now < zookeeper_from_) return;
    for (auto& [link, learner] : learners_)
        if (learner.phase == LearnerPhase::kInfo) send_leader_info(now, learner, out);
}

void Leader::choose_epoch(Outputs& out) {
    if (phase_ != Phase::kCollecting || !enough(infos_)) return;
    if (accepted_max_ >= kEpochMax - 1)
        return fail("no epoch is left: a member has accepted " + std::to_string(accepted_max_));
    phase_ = Phase::kPromising;
    epoch_ = accepted_max_ + 1;
    if (!replica_.disk().log_short()) recorded_ = {first_recorded_epoch(), epoch_};
    auto state = replica_.hard_state();
    ZABD_ASSERT(epoch_ > state.accepted_epoch);
    ZABD_ASSERT(epoch_ > history_initial_.epoch());
    state.accepted_epoch = epoch_;
    if (history_initial_ == Zxid{}) wire::mark_as_new(state.secret);
    replica_.save(state, out);
}

/// If our epoch is established, no leader has served between our current epoch and it. So a run of recorded epochs that
/// ends with our current one goes on.
Epoch Leader::first_recorded_epoch() const {
    auto first = epoch_;
    const auto consider = [&](const wire::RecordedEpochs& known) {
        if (known.first != 0 && known.last == replica_.hard_state().current_epoch) first = std::min(first, known.first);
    };
    consider(replica_.recorded());
    for (const auto& [link, learner] : learners_) consider(learner.recorded.value_or(wire::RecordedEpochs{}));
    return first;
}

bool Leader::enough(const Voters& voters) const {
    return membership().has_quorum(voters.with_history) || voters.all == membership().voters();
}

void Leader::send_leader_info(Instant now, Learner& learner, Outputs& out) {
    wire::LeaderInfo info;
    info.withholds_secret = learner.zabd && learner.exposed;
    if (learner.zabd && !learner.exposed) info.secret = replica_.hard_state().secret;
    info.lineage = replica_.hard_state().lineage;
    info.mixed = replica_.hard_state().mixed();
    info.forms_new = phase_ < Phase::kSyncing && history_initial_ == Zxid{};
    if (learner.recorded) info.recorded = recorded_;
    learner.phase = LearnerPhase::kPromised;
    send(learner, PacketType::kLeaderInfo, start_of(epoch_), encoded_info(info), out);
    send_alive(now, learner, out);  // so that it misses us if we stop now
}

/// A member that missed the new key could become leader, and bring the former one back.
std::string Leader::why_key_stays() const {
    if (replica_.hard_state().mixed()) return "a ZooKeeper server is a member, so passwords do not depend on the key";
    if (members().proposed()) return "the members are changing";
    auto missing = membership().voters();
    missing.erase(self());
    for (const auto& [link, learner] : learners_) {
        if (learner.phase < LearnerPhase::kPromised) continue;
        if (learner.phase != LearnerPhase::kUpToDate) return learner.name() + " is still synchronising";
        if (!learner.knows_alive) return learner.name() + " runs an older version";
        if (learner.exposed) return learner.name() + " is connected without TLS";
        missing.erase(learner.server);
    }
    return missing.empty() ? "" : server_name(*missing.begin()) + " is not connected";
}

/// A second LEADERINFO carries the key.
void Leader::on(const RenewKey& renew, Outputs& out) {
    if (!why_key_stays().empty()) return;
    auto state = replica_.hard_state();
    state.secret = wire::renewed(state.secret, renew.random);
    replica_.save(state, out);
    const auto info = encoded_info(wire::LeaderInfo{.secret = state.secret});
    for (auto& [link, learner] : learners_)
        if (learner.phase == LearnerPhase::kUpToDate)
            send(learner, PacketType::kLeaderInfo, start_of(epoch_), info, out);
}

void Leader::handle_ack_epoch(Instant now, Learner& learner, const wire::QuorumPacket& packet, Outputs& out) {
    wire::Decoder in(packet.data.view());
    const auto current = in.get_int();
    if (learner.phase != LearnerPhase::kPromised || in.failed())
        return drop(now, learner, "sent a malformed ACKEPOCH, or one without LEADERINFO", out);
    learner.phase = LearnerPhase::kWaiting;
    // A learner without a history gets a snapshot, shorter than the whole log, or a DIFF if we have no records.
    learner.last = learner.no_history && replica_.history().last() != Zxid{} ? kZxidUnknown : packet.zxid;
    if (phase_ >= Phase::kSyncing) {
        sync_learner(learner, out);
        return feed(now, learner, out);
    }
    const auto& own = replica_.hard_state();
    learner.promised_before = current == -1 && !promises_.all.contains(learner.server);
    if (current == -1 || !learner.votes) return;
    const bool has_history = packet.zxid != kZxidUnknown && !learner.no_history;
    const auto epoch = static_cast<Epoch>(current);
    // What a voter of only the proposed members has beyond our history is not committed: before it acknowledges anything
    // under these members alone it saves them as committed, and then we would have refused it.
    const bool elects = members().committed().membership.may_lead(learner.server);
    if (elects && has_history && std::tuple(epoch, packet.zxid) > std::tuple(own.current_epoch, history_initial_)) {
        if (history_initial_ == Zxid{} && packet.zxid != Zxid{})
            return fail(learner.name() + " has a history, and we have none");
        return drop(now, learner,
                    "has a newer history (epoch " + std::to_string(epoch) + ", " + hex(packet.zxid) +
                        ") than we (epoch " + std::to_string(own.current_epoch) + ", " + hex(history_initial_) + ")",
                    out);
    }
    // A voter that lost its log does not count: the log may be restored, with transactions that no other server has.
    if (has_history || current == 0) promises_.add(learner.server, has_history);
    begin_sync(now, out);
}

// --- synchronisation -------------------------------------------------------------------------------------------------

void Leader::begin_sync(Instant now, Outputs& out) {
    if (phase_ != Phase::kPromised || !enough(promises_)) return;
    phase_ = Phase::kSyncing;
    progress_at_ = now;
    proposed_ = start_of(epoch_);
    ZABD_ASSERT(proposed_ > history_initial_);
    announce_first_version(out);
    const bool continues = history_initial_ != Zxid{} && !replica_.hard_state().lineage.unused(history_initial_);
    if (continues && !membership().has_quorum(promises_.with_history))
        out.emplace_back(Alarm{loss_note(promises_.all, promises_.with_history, history_initial_)});
    auto state = replica_.hard_state();
    state.current_epoch = epoch_;
    state.has_history = true;
    replica_.save(state, out);
    replica_.set_recorded(recorded_);
    for (auto& [link, learner] : learners_) {
        if (learner.phase != LearnerPhase::kWaiting) continue;
        sync_learner(learner, out);
        feed(now, learner, out);
    }
}

void Leader::sync_learner(Learner& learner, Outputs& out) {
    const auto& history = replica_.history();
    auto plan = plan_sync(history, committed_for_learners(), {learner.last, learner.zabd, learner.provisional});
    if (plan.cursor <= unreadable_after_) plan = {};  // a snapshot
    out.emplace_back(Note{sync_note(plan, learner.name(), learner.last, history.begin())});
    if (plan.kind == SyncPlan::Kind::kSnap) {
        learner.phase = LearnerPhase::kOpening;
        return void(out.emplace_back(OpenSnapshot{learner.link}));
    }
    learner.phase = LearnerPhase::kCatchingUp;
    learner.cursor = learner.committed_sent = plan.cursor;
    send(learner, plan.kind == SyncPlan::Kind::kDiff ? PacketType::kDiff : PacketType::kTrunc, plan.zxid, {}, out);
}

void Leader::on(Instant now, const SnapshotOpened& opened, Outputs& out) {
    auto* learner = find(opened.link);
    if (!learner || learner->phase != LearnerPhase::kOpening) return;
    ZABD_ASSERT(opened.zxid <= replica_.delivered());
    learner->phase = LearnerPhase::kStreaming;
    learner->cursor = learner->committed_sent = opened.zxid;
    learner->heard = progress_at_ = now;
    // Our checkpoint may still be a ZooKeeper leader's snapshot, which is consistent only with the records after it.
    const bool fuzzy = opened.zxid < replica_.hard_state().fuzzy_until;
    send_members(*learner, out);
    send(*learner, PacketType::kSnap, opened.zxid, fuzzy ? Bytes::copy_of(kFuzzySnapshot) : Bytes{}, out);
    out.emplace_back(StreamSnapshot{learner->link});
}

void Leader::on(Instant now, const SnapshotStreamed& streamed, Outputs& out) {
    auto* learner = find(streamed.link);
    if (!learner || learner->phase != LearnerPhase::kStreaming) return;
    learner->phase = LearnerPhase::kCatchingUp;
    learner->heard = progress_at_ = now;
    feed(now, *learner, out);
}

/// Before we serve, learners get our whole history as committed: either it will be, or this synchronisation fails. A
/// learner treats none of it as committed before UPTODATE.
Zxid Leader::committed_for_learners() const {
    return phase_ == Phase::kServing ? replica_.committed() : history_initial_;
}

void Leader::handle_ack(Instant now, Learner& learner, Zxid zxid, Outputs& out) {
    if (learner.phase < LearnerPhase::kCatchingUp)
        return drop(now, learner, "sent ACK " + hex(zxid) + " before it was sent a record", out);
    if (zxid.counter() == 0) return handle_newleader_ack(now, learner, zxid, out);
    const auto held = replica_.history().greatest_up_to(zxid);
    if (zxid > learner.cursor || (held && held != zxid))
        return drop(now, learner, "acknowledged " + hex(zxid) + ", which it was not sent", out);
    if (zxid > learner.acked) {
        learner.acked = zxid;
        learner.acked_at = now;
    }
    if (learner.phase != LearnerPhase::kUpToDate || !learner.votes) return;
    auto& durable = durable_[learner.server];
    durable = std::max(durable, learner.acked);
    slow_commits_.durable(now, learner.server, durable);
    commit(now, out);
}

void Leader::handle_newleader_ack(Instant now, Learner& learner, Zxid zxid, Outputs& out) {
    if (learner.phase != LearnerPhase::kNewLeader || zxid != start_of(epoch_))
        return;  // the ACK of UPTODATE, for example
    learner.phase = LearnerPhase::kAcked;
    learner.acked = std::max(learner.acked, learner.newleader_at);
    ZABD_ASSERT(learner.acked <= learner.cursor);
    learner.acked_at = progress_at_ = now;
    if (learner.votes) newleader_acks_.insert(learner.server);
    if (phase_ != Phase::kServing) return count_newleader_acks(now, out);
    finish_sync(now, learner, out);
    commit(now, out);
}

bool Leader::counts_itself() const {
    return phase_ >= Phase::kSyncing && !replica_.disk().saving() && replica_.durable() >= history_initial_;
}

void Leader::count_newleader_acks(Instant now, Outputs& out) {
    if (phase_ != Phase::kSyncing || !counts_itself()) return;
    newleader_acks_.insert(self());
    if (!membership().has_quorum(newleader_acks_)) return;
    phase_ = Phase::kServing;
    count_confirmations(now);
    durable_[self()] = replica_.durable();
    replica_.members().commit_announced();
    replica_.save_members(out);
    replica_.commit(history_initial_, out);
    follow_members(now);
    replica_.deliver(out);
    for (auto& [link, learner] : learners_)
        if (learner.phase == LearnerPhase::kAcked) finish_sync(now, learner, out);
    commit(now, out);
}

/// Records that were committed since NEWLEADER get their COMMIT after UPTODATE, never between the two: ZooKeeper's
/// learners fail on a COMMIT there (hazards Z-03, Z-25).
void Leader::finish_sync(Instant now, Learner& learner, Outputs& out) {
    learner.phase = LearnerPhase::kUpToDate;
    learner.up_to_date_at = now;
    if (learner.votes) durable_[learner.server] = learner.acked;
    send_alive(now, learner, out);  // so that it may answer its clients at once
    send(learner, PacketType::kUpToDate, kZxidUnknown, {}, out);
    send_commits(learner, out);
    feed(now, learner, out);
    if (all_are_zabd()) set_mixed(false, out);
    const auto& waiting = learner.uncommitted;
    const auto told =
        waiting.empty() ? std::min(learner.cursor, replica_.committed()) : Zxid{waiting.front().value - 1};
    out.emplace_back(LearnerChanged{.link = learner.link,
                                    .server = learner.server,
                                    .up_to_date = true,
                                    .zabd = learner.zabd,
                                    .committed_known = told});
}

// --- a mixed ensemble ------------------------------------------------------------------------------------------------

/// Zabd learners learn of the change before they get the transactions that follow it.
void Leader::set_mixed(bool mixed, Outputs& out) {
    if (mixed == replica_.hard_state().mixed()) return;
    replica_.set_mixed(mixed, out);
    for (auto& [link, learner] : learners_)
        if (learner.zabd && learner.phase >= LearnerPhase::kCatchingUp) ping(learner, out);
}

/// All members are connected, and are zabd. An absent member may still be a ZooKeeper server.
bool Leader::all_are_zabd() const {
    std::set<ServerId> seen{self()};
    for (const auto& [link, learner] : learners_) {
        if (!learner.zabd && learner.phase != LearnerPhase::kNew && !members().fixed()) return false;
        if (learner.zabd && learner.phase == LearnerPhase::kUpToDate) seen.insert(learner.server);
    }
    const auto is_seen = [&](ServerId member) { return seen.contains(member); };
    return std::ranges::all_of(membership().voters(), is_seen) &&
           std::ranges::all_of(membership().observers(), is_seen);
}

}  // namespace zabd::zab
