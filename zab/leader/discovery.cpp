#include "zab/leader/discovery.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "wire/jute.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/membership.hpp"
#include "zab/options.hpp"
#include "zab/tenant_guard.hpp"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>

namespace zabd::zab {

using LeaderPhase = LeaderEpoch::Phase;

namespace {

Rejection against_learner(std::string why) { return {Rejection::Against::kLearner, std::move(why)}; }
Rejection against_leader(std::string why) { return {Rejection::Against::kLeader, std::move(why)}; }

/// The data-loss alarm for when all voters are present, but those with a history are not a quorum.
std::string loss_note(const std::set<ServerId>& without_history, Zxid last) {
    std::string names;
    for (const auto voter : without_history) names += " " + server_name(voter);
    return "most voters have no data:" + names + ". The ensemble resumes at zxid=" + hex(last) +
           ", the newest that is left. If they had acknowledged later writes, those are lost: compare this zxid with "
           "your archive";
}

}  // namespace

std::optional<Rejection> Discovery::begin(Outputs& out) {
    ZABD_ASSERT(epoch_.phase() == LeaderPhase::kCollecting);
    ZABD_ASSERT(infos_.empty());
    const auto& state = replica_.hard_state();
    accepted_max_ = std::max({state.accepted_epoch, state.current_epoch, epoch_.history_initial().epoch(),
                              hard_state_.epoch_noted(), members_.latest().version().epoch()});
    infos_[replica_.options().self] = own_proof();
    return choose_epoch(out);
}

Discovery::Proof Discovery::proof_of(const LearnerHandler& learner, bool has_history) {
    const auto& info = learner.info();
    return {.has_history = has_history, .copy = info.copied, .promised = info.copied_promise ? 0 : learner.accepted()};
}

std::set<ServerId> Discovery::those(const Voters& voters, bool with_history) {
    std::set<ServerId> servers;
    for (const auto& [server, proof] : voters)
        if (proof.has_history == with_history) servers.insert(server);
    return servers;
}

bool Discovery::enough(const Voters& voters) const {
    const auto membership = members_.establishing();
    if (membership.has_quorum(those(voters, true))) return true;
    if (!std::ranges::equal(voters | std::views::keys, membership.voters())) return false;
    return replica_.holds_copy() ? std::ranges::all_of(voters | std::views::values, &Proof::copy)
                                 : !quorum_lost_data(voters);
}

/// Nothing is lost if our state has not been an ensemble's yet: after a recovery or an import, and when a single
/// server grows. Nor if such a first epoch was interrupted: each voter has promised it, and so has lost nothing since.
bool Discovery::quorum_lost_data(const Voters& voters) const {
    const auto& state = replica_.hard_state();
    const auto initial = epoch_.history_initial();
    if (state.timelines.empty() && (state.provisional || state.lineage.unused(initial))) return false;
    const auto membership = quorums_of(recorded_members(state.members));
    if (!membership || !membership->has_quorum(those(voters, false))) return false;
    const auto resumes = [&](const Proof& proof) { return proof.has_history || proof.promised >= state.current_epoch; };
    return initial.epoch() >= state.current_epoch || !std::ranges::all_of(voters | std::views::values, resumes);
}

std::string Discovery::why_blocked() const {
    if (replica_.holds_copy() || !quorum_lost_data(infos_)) return {};
    return "a quorum of the voters has lost its data or runs on file copies, and may have committed writes after this "
           "server's zxid=" +
           hex(epoch_.history_initial()) +
           ". Put their disks back. If those are gone for good, stop this server and run zabd recover on it.";
}

// --- admission -------------------------------------------------------------------------------------------------------

std::optional<Rejection> Discovery::admit(Instant now, LearnerHandler& learner, Outputs& out) {
    const auto accepted = learner.accepted();
    ZABD_ASSERT(accepted < kEpochMax);
    if (learner.is_barred_by_tenants()) return against_learner(std::string(kRefusedForTenants));
    learner.admit();
    // With reconfiguration enabled, an invited learner is about to become a member.
    const bool member =
        learner.establishes() || members_.joint().observers().contains(learner.server()) || !members_.fixed();
    if (member && (!learner.info().zabd || learner.info().mixed)) note_zookeeper(now, out);
    if (epoch_.phase() == LeaderPhase::kCollecting) {
        if (member) accepted_max_ = std::max(accepted_max_, accepted);
        // A voter that lost its disk no longer knows what it promised.
        if (learner.establishes()) infos_[learner.server()] = proof_of(learner, !learner.no_history());
        return choose_epoch(out);
    }
    // If the learner accepted a later epoch, from a leader that did not succeed, it will never follow us in ours. The
    // next epoch that we choose will be above both.
    hard_state_.note_epoch(member ? accepted : 0);
    if (member && accepted > epoch_.number())
        return against_leader(learner.name() + " has accepted epoch " + std::to_string(accepted) + ", and ours is " +
                              std::to_string(epoch_.number()));
    if (epoch_.phase() < LeaderPhase::kPromised) return std::nullopt;
    if (learner.info().zabd || now >= zookeeper_from_) {
        learner.send_leader_info(now, learners_.confirmed_at(), out);
    } else {
        out.emplace_back(Note{learner.name() + " is a ZooKeeper server: it joins in " +
                              std::to_string((zookeeper_from_ - now).count()) +
                              " ms, when clients have passwords that it accepts"});
    }
    return std::nullopt;
}

std::optional<Rejection> Discovery::examine(const LearnerHandler& learner) const {
    ZABD_ASSERT(learner.phase() == LearnerHandler::Phase::kUnlisted);
    const auto& info = learner.info();
    if (learner.is_barred_by_tenants()) return against_learner(std::string(kRefusedForTenants));
    if (foreign({.ensemble = info.ensemble, .history_id = info.history}, replica_.identity())) {
        if (!epoch_.established() && epoch_.history_initial() == Zxid{})
            return against_leader(learner.name() + " has a history, and we have none");
        return against_learner("has the history of another ensemble");
    }
    // An empty server may have learnt the members of the history that ours replaces.
    const bool of_replaced = info.no_history && replica_.hard_state().lineage.unused(replica_.history().last());
    if (!members_.fixed() && !of_replaced &&
        std::cmp_greater(info.config_version, members_.committed().version().value)) {
        if (!epoch_.established()) return against_leader(learner.name() + " has a newer membership");
        return against_learner("has a newer membership");
    }
    if (info.zabd && learner.exposed() && info.no_history)
        return against_learner(
            "needs the key of session passwords, but connects without TLS: set sslQuorum=true there");
    return std::nullopt;
}

/// A ZooKeeper server is a member.
void Discovery::note_zookeeper(Instant now, Outputs& out) {
    if (replica_.hard_state().mixed()) return;
    learners_.set_mixed(true, out);
    if (epoch_.established() && replica_.options().zookeeper_delay)
        zookeeper_from_ = now + replica_.options().zookeeper_delay();
}

void Discovery::tick(Instant now, Outputs& out) {
    if (epoch_.established() && now >= zookeeper_from_) send_leader_infos(now, out);
}

void Discovery::forget(ServerId server) {
    ZABD_ASSERT(server != replica_.options().self);
    if (epoch_.phase() == LeaderPhase::kCollecting) infos_.erase(server);
}

// --- the epoch -------------------------------------------------------------------------------------------------------

std::optional<Rejection> Discovery::choose_epoch(Outputs& out) {
    if (!enough(infos_)) return std::nullopt;
    if (accepted_max_ >= kEpochMax - 1)
        return against_leader("no epoch is left: a member has accepted " + std::to_string(accepted_max_));
    const Epoch chosen = accepted_max_ + 1;
    wire::RecordedEpochs recorded;
    if (!replica_.disk().log_space_low()) recorded = {first_recorded_epoch(chosen), chosen};
    epoch_.choose(chosen, recorded);
    hard_state_.begin_timeline(Zxid::of(chosen, 1), replica_.log_state());
    Acceptance acceptance;
    if (epoch_.history_initial() == Zxid{}) acceptance.founding_key = replica_.hard_state().secret;
    hard_state_.accept_epoch(chosen, acceptance, replica_.log_state(), out);
    return std::nullopt;
}

/// If our epoch is established, no leader has served between our current epoch and it. So a run of recorded epochs that
/// ends with our current one continues.
Epoch Discovery::first_recorded_epoch(Epoch chosen) const {
    auto first = chosen;
    const auto consider = [&](const wire::RecordedEpochs& known) {
        if (known.first != 0 && known.last == replica_.hard_state().current_epoch) first = std::min(first, known.first);
    };
    consider(hard_state_.recorded());
    for (const auto& [link, learner] : learners_) consider(learner.info().recorded);
    return first;
}

void Discovery::on_storage_progress(Instant now, Outputs& out) {
    if (epoch_.phase() != LeaderPhase::kPromising || hard_state_.saving()) return;
    ZABD_ASSERT(promises_.empty());  // no learner has heard of the epoch
    epoch_.promise_saved(now);
    promises_[replica_.options().self] = own_proof();
    send_leader_infos(now, out);
    begin_sync(now, out);
}

void Discovery::send_leader_infos(Instant now, Outputs& out) {
    for (auto& [link, learner] : learners_)
        if (learner.phase() == LearnerHandler::Phase::kInfo)
            learner.send_leader_info(now, learners_.confirmed_at(), out);
}

// --- promises --------------------------------------------------------------------------------------------------------

std::optional<Rejection> Discovery::handle_ack_epoch(Instant now, LearnerHandler& learner,
                                                     const wire::QuorumPacket& packet, Outputs& out) {
    wire::Decoder in(packet.data.view());
    const auto current = in.get_int();
    if (learner.phase() != LearnerHandler::Phase::kPromised || in.failed())
        return against_learner("sent a malformed ACKEPOCH, or one without LEADERINFO");
    learner.acknowledge_epoch(packet.zxid, current == -1 && !promises_.contains(learner.server()));
    if (epoch_.phase() >= LeaderPhase::kSyncing) {
        learners_.begin_sync(now, learner, out);
        return std::nullopt;
    }
    if (current == -1 || !learner.establishes()) return std::nullopt;
    const bool has_history = packet.zxid != kZxidUnknown && !learner.no_history();
    const auto theirs = static_cast<Epoch>(current);
    const auto ours = replica_.epoch_in_votes();
    const auto initial = epoch_.history_initial();
    // If a server votes only in the proposed membership, its records beyond our history are uncommitted. It saves that
    // membership as committed before it acknowledges anything under it alone, and then we would have refused it.
    const bool elects = members_.committed().membership.may_lead(learner.server()) ||
                        std::ranges::any_of(members_.lists().all(), [&](const auto& list) {
                            return list.membership.may_lead(learner.server());
                        });
    const bool has_data = has_history || learner.info().copied;
    if (elects && has_data && std::tuple(theirs, packet.zxid) > std::tuple(ours, initial)) {
        if (initial == Zxid{} && packet.zxid != Zxid{})
            return against_leader(learner.name() + " has a history, and we have none");
        return against_learner("has a newer history (epoch " + std::to_string(theirs) + ", " + hex(packet.zxid) +
                               ") than ours (epoch " + std::to_string(ours) + ", " + hex(initial) + ")");
    }
    // A voter that lost its log does not count: the log may be restored, with transactions that no other server has.
    if (has_data || current == 0) promises_[learner.server()] = proof_of(learner, has_history);
    begin_sync(now, out);
    return std::nullopt;
}

void Discovery::begin_sync(Instant now, Outputs& out) {
    ZABD_ASSERT(promises_.contains(replica_.options().self));
    if (!enough(promises_)) return;
    epoch_.begin_sync(now);
    members_.propose_file();
    for (auto& [link, learner] : learners_) learner.update_members();
    announce_first_version(out);
    const auto initial = epoch_.history_initial();
    const bool continues = initial != Zxid{} && !replica_.hard_state().lineage.unused(initial);
    if (continues && !replica_.holds_copy() && !members_.joint().has_quorum(those(promises_, true)))
        out.emplace_back(Alarm{loss_note(those(promises_, false), initial)});
    hard_state_.enter_epoch(epoch_.number(), {.last = initial, .recorded = epoch_.recorded()}, replica_.log_state(),
                            out);
    for (auto& [link, learner] : learners_)
        if (learner.phase() == LearnerHandler::Phase::kWaiting) learners_.begin_sync(now, learner, out);
}

/// A membership from a file has version 0, and the servers' files may differ. The first leader gives its own a version,
/// so that it prevails.
void Discovery::announce_first_version(Outputs& out) {
    if (members_.fixed() || members_.latest().version() != Zxid{}) return;
    members_.announce(members_.first_version(start_of(epoch_.number())));
    hard_state_.save_members(out);
}

}  // namespace zabd::zab
