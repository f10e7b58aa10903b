#include "zab/learner/promise.hpp"

#include "base/assert.hpp"
#include "base/bytes.hpp"
#include "wire/ensemble_key.hpp"
#include "wire/jute.hpp"
#include "zab/branches.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/options.hpp"

#include <algorithm>
#include <string>

namespace zabd::zab {

using wire::PacketType;

void Promise::send_info(bool observes, Outputs& out) {
    ZABD_ASSERT(phase_ == Phase::kDialling);
    phase_ = Phase::kInfoSent;
    const auto self = static_cast<std::int64_t>(replica_.options().self);
    const auto last = replica_.history().last();
    const auto identity = last == Zxid{} ? HistoryIdentity{} : replica_.identity();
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
        .history = identity.unused ? HistoryId::kNone : identity.history,
        .keeps_timelines = replica_.options().timeline_seed != 0,
        .checks_lines = replica_.options().reconfigurable(),
        .leader = link_.leader()};
    link_.send(observes ? PacketType::kObserverInfo : PacketType::kFollowerInfo,
               start_of(replica_.hard_state().accepted_epoch), encoded_info(info), out);
}

void Promise::handle_leader_info(const wire::QuorumPacket& packet, bool up_to_date, Outputs& out) {
    ZABD_ASSERT(!up_to_date || phase_ == Phase::kGiven);
    const auto info = wire::decode_leader_info(packet.data.view());
    if (up_to_date && secret_ && info && info->secret && info->secret != secret_) {  // a rotated key
        auto state = replica_.hard_state();
        secret_ = state.secret = *info->secret;
        return replica_.save(state, out);
    }
    if (phase_ != Phase::kInfoSent || !info || packet.zxid.counter() != 0) return link_.reject("LEADERINFO");
    epoch_ = packet.zxid.epoch();
    zabd_ = info->secret || info->withholds_secret;
    const auto known = std::max(replica_.hard_state().accepted_epoch, replica_.history().last().epoch());
    if (epoch_ < known)
        return link_.fail_by_leader("leads in the old epoch " + std::to_string(epoch_) + ": we know of " +
                                    std::to_string(known));
    if (epoch_ >= kEpochMax)
        return link_.fail_by_leader("leads in epoch " + std::to_string(epoch_) + ", which is out of range");
    const auto ours = replica_.identity().branch;
    if (const auto offered = epoch_branch(info->timelines, epoch_); compare(ours, offered) == Relation::kForked)
        return link_.fail_by_leader("offers " + branch_text(offered) + ", which does not continue our " +
                                    branch_text(ours));
    replica_.follow_timelines(info->timelines);
    secret_ = info->secret;
    lineage_ = info->lineage;
    recorded_ = info->recorded;
    replica_.set_mixed(!zabd_ || info->mixed, out);
    auto state = replica_.hard_state();
    // Adopt the id before the first record. If we crashed with a sibling's records under our own id, we could never
    // rejoin it.
    if (secret_ && state.lineage.unused(replica_.history().last())) state.lineage.id = lineage_.id;
    counts_ = epoch_ > state.accepted_epoch;
    if (!counts_ && state == replica_.hard_state()) return send_ack_epoch(out);
    phase_ = Phase::kSaving;
    state.accepted_epoch = epoch_;
    // From here on our empty log counts as a valid history, even if this leader fails.
    if (forms_new_ && (info->forms_new || !zabd_)) {
        state.secret = secret_.value_or(state.secret);
        wire::mark_as_new(state.secret);
    }
    replica_.save(state, out);
}

void Promise::send_ack_epoch(Outputs& out) {
    const auto& state = replica_.hard_state();
    const auto last = replica_.history().last();
    ZABD_ASSERT(phase_ == Phase::kSaving || (phase_ == Phase::kInfoSent && !counts_));
    ZABD_ASSERT(!counts_ || !replica_.disk().saving());
    ZABD_ASSERT(state.accepted_epoch == epoch_);
    ZABD_ASSERT(last.epoch() <= epoch_);
    phase_ = Phase::kGiven;
    std::string data;
    wire::Encoder encoder(data);
    encoder.put_int(counts_ ? static_cast<std::int32_t>(replica_.epoch_in_votes()) : -1);
    link_.send(PacketType::kAckEpoch, zxid_to_report(), Bytes::copy_of(data), out);
}

/// A provisional checkpoint cannot be truncated, and a ZooKeeper leader does not know that. It sends a snapshot for an
/// unknown zxid, but then does not count our promise. So if the promise may count:
/// - A leader from our epoch gets the truth. It has all that we have, or else must refuse us.
/// - A leader from a later epoch gets 0, which also gives a snapshot. Its history is newer, whatever our zxid is.
Zxid Promise::zxid_to_report() const {
    const auto last = replica_.history().last();
    if (no_history_ && (last != Zxid{} || (!zabd_ && !forms_new_))) return kZxidUnknown;
    if (zabd_ || !replica_.hard_state().provisional) return last;
    if (!counts_) return kZxidUnknown;
    return newer_leader_ ? Zxid{} : last;
}

void Promise::adopt_epoch(HardState state, Outputs& out) {
    ZABD_ASSERT(phase_ == Phase::kGiven);
    ZABD_ASSERT(state.accepted_epoch == epoch_);
    ZABD_ASSERT(replica_.history().last().epoch() <= epoch_);
    ZABD_ASSERT(!replica_.disk().rewriting());
    state.current_epoch = epoch_;
    state.members = replica_.members().stored();
    state.has_history = true;
    state.timelines = replica_.leaders_timelines();
    if (secret_) adopt_identity(state, *secret_, lineage_);
    replica_.save(state, out);
    replica_.set_recorded(recorded_);
}

}  // namespace zabd::zab
