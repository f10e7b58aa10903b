#include "zab/learner/promise.hpp"

#include "base/assert.hpp"
#include "base/bytes.hpp"
#include "wire/jute.hpp"
#include "zab/branches.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/options.hpp"
#include "zab/tenant_guard.hpp"

#include <algorithm>
#include <string>

namespace zabd::zab {

using wire::PacketType;

void Promise::send_info(bool observes, bool distant, Outputs& out) {
    ZABD_ASSERT(phase_ == Phase::kDialling);
    phase_ = Phase::kInfoSent;
    early_up_to_date_ = distant;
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
        .ensemble = identity.ensemble,
        .reconfigures = !replica_.members().fixed(),
        .multi_address = replica_.options().multi_address,
        .priority = replica_.options().priority,
        .recorded = hard_state_.recorded(),
        .history = identity.unused ? HistoryId::kNone : identity.history_id,
        .checks_lines = replica_.options().reconfigurable(),
        .leader = link_.leader(),
        .early_up_to_date = early_up_to_date_,
        .copied = replica_.holds_copy(),
        .copied_promise = replica_.hard_state().provenance == Provenance::kCopy,
        .checks_lines_early = replica_.options().reconfigurable(),
        .enforces_tenants = replica_.options().enforces_tenants};
    link_.send(observes ? PacketType::kObserverInfo : PacketType::kFollowerInfo,
               start_of(replica_.hard_state().accepted_epoch), encoded_info(info), out);
}

void Promise::handle_leader_info(const wire::QuorumPacket& packet, bool up_to_date, Outputs& out) {
    ZABD_ASSERT(!up_to_date || phase_ == Phase::kGiven);
    const auto info = wire::decode_leader_info(packet.data.view());
    if (up_to_date && secret_ && info && info->secret && info->secret != secret_) {  // a rotated key
        secret_ = info->secret;
        return hard_state_.rotate_key(*secret_, out);
    }
    if (phase_ != Phase::kInfoSent || !info || packet.zxid.counter() != 0) return link_.reject("LEADERINFO");
    epoch_ = packet.zxid.epoch();
    zabd_ = info->secret || info->withholds_secret;
    enforces_tenants_ = info->enforces_tenants;
    if (!enforces_tenants_ && replica_.hard_state().has_tenants)
        return link_.fail_by_leader(std::string(kRefusedForTenants));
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
    // As in election/peer_members.hpp: the winner of our election may have restarted with another file since.
    const auto& members = replica_.members().committed().membership;
    if (!info->timelines.empty() && info->timelines.back().alone && members.votes(replica_.options().self) &&
        members.voters().size() > 2)
        return link_.fail_by_leader("runs as the only voter");
    hard_state_.follow_timelines(info->timelines);
    secret_ = info->secret;
    lineage_ = info->lineage;
    former_timeout_ = info->former_timeout;
    recorded_ = info->recorded;
    hard_state_.set_mixed(!zabd_ || info->mixed, replica_.log_state(), out);
    const auto& state = replica_.hard_state();
    Acceptance acceptance;
    // Adopt the id before the first record. If we crashed with a sibling's records under our own id, we could never
    // rejoin it.
    if (secret_ && state.lineage.unused(replica_.history().last()) && state.lineage.id != lineage_.id)
        acceptance.history_id = lineage_.id;
    counts_ = epoch_ > state.accepted_epoch;
    if (!counts_ && !acceptance.history_id) return send_ack_epoch(out);
    phase_ = Phase::kSaving;
    if (forms_new_ && (info->forms_new || !zabd_)) acceptance.founding_key = secret_.value_or(state.secret);
    hard_state_.accept_epoch(epoch_, acceptance, replica_.log_state(), out);
}

void Promise::send_ack_epoch(Outputs& out) {
    const auto& state = replica_.hard_state();
    const auto last = replica_.history().last();
    ZABD_ASSERT(phase_ == Phase::kSaving || (phase_ == Phase::kInfoSent && !counts_));
    ZABD_ASSERT(!counts_ || !hard_state_.saving());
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
    if (zabd_ && replica_.holds_copy()) return last;  // FOLLOWERINFO has said that it does not count
    if (no_history_ && (last != Zxid{} || (!zabd_ && !forms_new_))) return kZxidUnknown;
    if (zabd_ || !replica_.hard_state().provisional) return last;
    if (!counts_) return kZxidUnknown;
    return newer_leader_ ? Zxid{} : last;
}

void Promise::enter_epoch(Zxid last, bool from_exact_snapshot, Outputs& out) {
    ZABD_ASSERT(phase_ == Phase::kGiven);
    hard_state_.enter_epoch(epoch_, {last, recorded_, secret_, lineage_, former_timeout_, from_exact_snapshot},
                            replica_.log_state(), out);
}

}  // namespace zabd::zab
