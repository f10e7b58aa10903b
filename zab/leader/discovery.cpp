#include "zab/leader/discovery.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "wire/jute.hpp"
#include "zab/branches.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/membership.hpp"
#include "zab/options.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace zabd::zab {

using LeaderPhase = LeaderEpoch::Phase;

namespace {

Rejection against_learner(std::string why) { return {Rejection::Against::kLearner, std::move(why)}; }
Rejection against_leader(std::string why) { return {Rejection::Against::kLeader, std::move(why)}; }

/// The data-loss alarm for when all voters are present, but those with a history are not a quorum.
std::string loss_note(const std::set<ServerId>& voters, const std::set<ServerId>& with_history, Zxid last) {
    std::string empty;
    for (const auto voter : voters)
        if (!with_history.contains(voter)) empty += " " + server_name(voter);
    return "most voters have no data:" + empty + ". The ensemble resumes at zxid=" + hex(last) +
           ", the newest that is left. If they had acknowledged later writes, those are lost: compare this zxid with "
           "your archive";
}

}  // namespace

std::optional<Rejection> Discovery::begin(Outputs& out) {
    ZABD_ASSERT(epoch_.phase() == LeaderPhase::kCollecting);
    ZABD_ASSERT(infos_.all.empty());
    const auto& state = replica_.hard_state();
    accepted_max_ = std::max({state.accepted_epoch, state.current_epoch, epoch_.history_initial().epoch(),
                              replica_.epoch_noted(), replica_.members().latest().version().epoch()});
    infos_.add(replica_.options().self, true);
    return choose_epoch(out);
}

bool Discovery::enough(const Voters& voters) const {
    const auto membership = replica_.members().establishing();
    return membership.has_quorum(voters.with_history) ||
           (voters.all == membership.voters() && !quorum_lost_data(voters));
}

/// Empty voters are taken for new ones unless our last record is from a leader that had other voters. That lets them
/// join after a recovery or an import, and when a single server grows into an ensemble.
bool Discovery::quorum_lost_data(const Voters& voters) const {
    const auto& state = replica_.hard_state();
    const auto* writer = find_writer(state.timelines, epoch_.history_initial());
    const auto recorded = recorded_members(state.members);
    if (writer == nullptr || (writer->sole_voter && recorded.version.counter() == 0)) return false;
    const auto membership = quorums_of(recorded);
    auto empty = voters.all;
    std::erase_if(empty, [&](ServerId voter) { return voters.with_history.contains(voter); });
    return membership && membership->has_quorum(empty);
}

std::string Discovery::why_blocked() const {
    if (!quorum_lost_data(infos_)) return {};
    return "a quorum of the voters has lost its data, and may have committed writes after this server's zxid=" +
           hex(epoch_.history_initial()) +
           ". Put their disks back. If those are gone for good, stop this server and run zabd recover on it.";
}

// --- admission -------------------------------------------------------------------------------------------------------

std::optional<Rejection> Discovery::admit(Instant now, LearnerHandler& learner, Epoch accepted, Outputs& out) {
    ZABD_ASSERT(learner.phase() == LearnerHandler::Phase::kInfo);
    ZABD_ASSERT(accepted < kEpochMax);
    if (auto rejection = examine(learner)) return rejection;
    const auto& members = replica_.members();
    // With reconfiguration enabled, any learner may become a member.
    const bool member =
        learner.establishes() || members.joint().observers().contains(learner.server()) || !members.fixed();
    if (member && (!learner.info().zabd || learner.info().mixed)) note_zookeeper(now, out);
    if (epoch_.phase() == LeaderPhase::kCollecting) {
        if (member) accepted_max_ = std::max(accepted_max_, accepted);
        // A voter that lost its disk no longer knows what it promised.
        if (learner.establishes()) infos_.add(learner.server(), !learner.no_history());
        return choose_epoch(out);
    }
    // If the learner accepted a later epoch, from a leader that did not succeed, it will never follow us in ours. The
    // next epoch that we choose will be above both.
    replica_.note_epoch(member ? accepted : 0);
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

/// Whether the learner and we can be in one ensemble at all.
std::optional<Rejection> Discovery::examine(const LearnerHandler& learner) const {
    const auto& info = learner.info();
    if (foreign({.ensemble = info.ensemble, .history = info.history}, replica_.identity())) {
        if (!epoch_.established() && epoch_.history_initial() == Zxid{})
            return against_leader(learner.name() + " has a history, and we have none");
        return against_learner("has the history of another ensemble");
    }
    const auto& members = replica_.members();
    // An empty server may have learnt the members of the history that ours replaces.
    const bool of_replaced = info.no_history && replica_.hard_state().lineage.unused(replica_.history().last());
    if (!members.fixed() && !of_replaced &&
        std::cmp_greater(info.config_version, members.committed().version().value)) {
        if (!epoch_.established()) return against_leader(learner.name() + " has a newer membership");
        return against_learner("has a newer membership");
    }
    // Versions without ALIVE take a leader that sends no key for a ZooKeeper server.
    if (info.zabd && learner.exposed() && (info.no_history || !info.knows_alive))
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
    if (epoch_.phase() != LeaderPhase::kCollecting) return;
    infos_.all.erase(server);
    infos_.with_history.erase(server);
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
    replica_.begin_timeline(Zxid::of(chosen, 1));
    Acceptance acceptance;
    if (epoch_.history_initial() == Zxid{}) acceptance.founding_key = replica_.hard_state().secret;
    replica_.accept_epoch(chosen, acceptance, out);
    return std::nullopt;
}

/// If our epoch is established, no leader has served between our current epoch and it. So a run of recorded epochs that
/// ends with our current one continues.
Epoch Discovery::first_recorded_epoch(Epoch chosen) const {
    auto first = chosen;
    const auto consider = [&](const wire::RecordedEpochs& known) {
        if (known.first != 0 && known.last == replica_.hard_state().current_epoch) first = std::min(first, known.first);
    };
    consider(replica_.recorded());
    for (const auto& [link, learner] : learners_) consider(learner.info().recorded.value_or(wire::RecordedEpochs{}));
    return first;
}

void Discovery::on_storage_progress(Instant now, Outputs& out) {
    if (epoch_.phase() != LeaderPhase::kPromising || replica_.disk().saving()) return;
    ZABD_ASSERT(promises_.all.empty());  // no learner has heard of the epoch
    epoch_.promise_saved(now);
    promises_.add(replica_.options().self, true);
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
    learner.acknowledge_epoch(packet.zxid, current == -1 && !promises_.all.contains(learner.server()));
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
    const bool elects = replica_.members().committed().membership.may_lead(learner.server()) ||
                        std::ranges::any_of(replica_.members().lists().all(), [&](const auto& list) {
                            return list.membership.may_lead(learner.server());
                        });
    if (elects && has_history && std::tuple(theirs, packet.zxid) > std::tuple(ours, initial)) {
        if (initial == Zxid{} && packet.zxid != Zxid{})
            return against_leader(learner.name() + " has a history, and we have none");
        return against_learner("has a newer history (epoch " + std::to_string(theirs) + ", " + hex(packet.zxid) +
                               ") than ours (epoch " + std::to_string(ours) + ", " + hex(initial) + ")");
    }
    // A voter that lost its log does not count: the log may be restored, with transactions that no other server has.
    if (has_history || current == 0) promises_.add(learner.server(), has_history);
    begin_sync(now, out);
    return std::nullopt;
}

void Discovery::begin_sync(Instant now, Outputs& out) {
    ZABD_ASSERT(promises_.with_history.contains(replica_.options().self));
    if (!enough(promises_)) return;
    epoch_.begin_sync(now);
    replica_.members().propose_file();
    for (auto& [link, learner] : learners_) learner.update_members();
    announce_first_version(out);
    const auto initial = epoch_.history_initial();
    const bool continues = initial != Zxid{} && !replica_.hard_state().lineage.unused(initial);
    if (continues && !replica_.members().joint().has_quorum(promises_.with_history))
        out.emplace_back(Alarm{loss_note(promises_.all, promises_.with_history, initial)});
    replica_.enter_epoch(epoch_.number(), {.last = initial, .recorded = epoch_.recorded()}, out);
    for (auto& [link, learner] : learners_)
        if (learner.phase() == LearnerHandler::Phase::kWaiting) learners_.begin_sync(now, learner, out);
}

/// A membership from a file has version 0, and the servers' files may differ. The first leader gives its own a version,
/// so that it prevails.
void Discovery::announce_first_version(Outputs& out) {
    auto& members = replica_.members();
    if (members.fixed() || members.latest().version() != Zxid{}) return;
    members.announce(members.first_version(start_of(epoch_.number())));
    replica_.save_members(out);
}

}  // namespace zabd::zab
