#include "zab/leader/leader.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "wire/ensemble_key.hpp"
#include "zab/membership.hpp"
#include "zab/options.hpp"
#include "zab/tenant_guard.hpp"

#include <cstdint>
#include <utility>
#include <vector>

namespace zabd::zab {

using wire::PacketType;

namespace {

/// Why no leader can accept a learner with this FOLLOWERINFO; empty: it is valid.
std::string why_invalid(const wire::LearnerInfo& info, Epoch accepted, ServerId self) {
    const auto server = server_id(info.server);
    if (!server) return "has the number " + std::to_string(info.server) + ", which no server can have";
    if (*server == self) return "has our own server id: check myid on " + server_name(*server) + " and there";
    if (info.leader.value_or(self) != self)
        return "(" + server_name(*server) + ") has dialled " + server_name(*info.leader) + ", whose address leads here";
    if (info.too_old) return "(" + server_name(*server) + ") " + too_old_text(info.zabd);
    if (accepted >= kEpochMax)
        return "(" + server_name(*server) + ") has accepted epoch " + std::to_string(accepted) +
               ", which is out of range";
    return "";
}

}  // namespace

Leader::Leader(Replica& replica, HardStateTracker& hard_state, ConfigurationTracker& members,
               const RoundTrips& round_trips, const UnreachableWinners& unreachable, bool standalone, Instant now)
    : replica_(replica),
      hard_state_(hard_state),
      epoch_(replica, hard_state, standalone, now),
      learners_(replica, hard_state, epoch_, round_trips, unreachable, now),
      discovery_(replica, hard_state, members, epoch_, learners_),
      broadcast_(replica, hard_state, members, epoch_, learners_),
      confirmations_(replica, learners_),
      transfer_(replica, epoch_, learners_) {}

void Leader::begin(Instant now, Outputs& out) {
    if (epoch_.standalone()) {
        broadcast_.count_own_log(now);
        return commit(now, out);
    }
    if (auto rejection = discovery_.begin(out)) fail(std::move(rejection->why));
}

void Leader::fail(std::string why) {
    ZABD_ASSERT(!why.empty());
    if (!failure_) failure_ = std::move(why);
    confirmations_.stop();
}

// --- links -----------------------------------------------------------------------------------------------------------

void Leader::on(Instant now, const LinkClosed& closed, Outputs& out) {
    const auto learner = learners_.remove(closed.link);
    if (!learner || learner->phase() == LearnerHandler::Phase::kNew) return;
    confirmations_.forget(closed.link);
    broadcast_.forget(learner->server());
    discovery_.forget(learner->server());
    epoch_.forget(learner->server());
    if (learner->up_to_date()) out.emplace_back(LearnerChanged{.link = closed.link, .server = learner->server()});
    if (epoch_.established()) {
        learners_.check_quorum(now);
        if (learner->votes() && learners_.partitioned()) fail(learners_.why_partitioned(now));
        if (!learner->info().zabd) learners_.end_mixed_if_all_are_zabd(out);  // it was no member
    }
}

void Leader::drop(Instant now, const LearnerHandler& learner, const std::string& why, Outputs& out) {
    ZABD_ASSERT(learners_.find(learner.link()) == &learner);
    const auto link = learner.link();  // `learner` ceases to exist below
    out.emplace_back(CloseLink{link, learner.name() + " " + why});
    on(now, LinkClosed{link}, out);
}

void Leader::handle_rejection(Instant now, std::optional<Rejection> rejection, const LearnerHandler& learner,
                              Outputs& out) {
    if (!rejection) return;
    if (rejection->against == Rejection::Against::kLeader) return fail(std::move(rejection->why));
    drop(now, learner, rejection->why, out);
}

void Leader::on(Instant now, const LinkActive& active) {
    if (auto* learner = learners_.find(active.link)) learner->liveness().note_activity(now);
}

void Leader::on(Instant now, const LinkDrained& drained, Outputs& out) {
    auto* learner = learners_.find(drained.link);
    if (!learner) return;
    epoch_.note_progress(now);
    learner->on(now, drained, out);
}

void Leader::on(Instant now, const Packet& packet, Outputs& out) {
    auto* learner = learners_.find(packet.link);
    if (!learner || failure_) return;
    learner->liveness().note_activity(now);
    handle(now, *learner, packet.packet, out);
}

void Leader::on(Instant now, const HeartbeatReceived& received, Outputs& out) {
    const auto* sender = learners_.find(received.from);
    if (!sender || failure_) return;
    auto& learner = *learners_.find(sender->link());
    learner.liveness().on_heartbeat(received.data);
    process_heartbeats(now, learner, out);
}

void Leader::on(const Revoke& revoke) {
    auto* learner = learners_.find(revoke.link);
    if (learner && learner->info().zabd && learner->lag().recent() > Lag::kSlow)
        learner->liveness().revoke(revoke.revocations);
}

void Leader::process_heartbeats(Instant now, LearnerHandler& learner, Outputs& out) {
    learner.process_heartbeats(now, out);
    learners_.count_confirmations(now);
}

void Leader::handle(Instant now, LearnerHandler& learner, const wire::QuorumPacket& packet, Outputs& out) {
    switch (packet.type) {
        case PacketType::kFollowerInfo:
        case PacketType::kObserverInfo: return handle_info(now, learner, packet, out);
        case PacketType::kAckEpoch:
            handle_rejection(now, discovery_.handle_ack_epoch(now, learner, packet, out), learner, out);
            return send_early_up_to_dates(now, out);
        case PacketType::kAck: return handle_ack(now, learner, packet.zxid, out);
        case PacketType::kAlive:
            learner.liveness().on_alive(packet.data.view());
            return process_heartbeats(now, learner, out);
        case PacketType::kPing:
            // Before UPTODATE, a PING does not answer ours: the learner reports that it is still loading.
            if (!learner.up_to_date()) return epoch_.note_progress(now);
            learner.liveness().count_answer();
            confirmations_.check(out);
            [[fallthrough]];
        case PacketType::kRequest:
        case PacketType::kRevalidate:
        case PacketType::kLineChecked:
            if (learner.up_to_date() || packet.type == PacketType::kLineChecked)
                out.emplace_back(PacketForCore{learner.link(), learner.server(), packet});
            return;
        default:
            return drop(now, learner,
                        "sent a packet of type " + std::to_string(static_cast<std::int32_t>(packet.type)) +
                            ", which a leader does not accept",
                        out);
    }
}

// --- discovery and synchronisation -----------------------------------------------------------------------------------

void Leader::handle_info(Instant now, LearnerHandler& learner, const wire::QuorumPacket& packet, Outputs& out) {
    const auto info = wire::decode_learner_info(packet.data.view());
    if (learner.phase() != LearnerHandler::Phase::kNew || !info)
        return drop(now, learner, "sent a malformed FOLLOWERINFO, or a second one", out);
    const auto accepted = packet.zxid.epoch();
    if (const auto why = why_invalid(*info, accepted, replica_.options().self); !why.empty())
        return drop(now, learner, why, out);
    if (const auto* older = learners_.find(*server_id(info->server)))
        drop(now, *older, "has connected again: closing its older link", out);
    ZABD_ASSERT(learners_.find(*server_id(info->server)) == nullptr);  // a server has one link at most
    learner.introduce(*info, accepted, packet.type == PacketType::kObserverInfo);
    if (auto rejection = discovery_.examine(learner)) return handle_rejection(now, std::move(rejection), learner, out);
    if (learner.has_replaced_data()) {  // its link stays, because ZooKeeper would dial again without a pause
        out.emplace_back(Note{learner.name() + " " + std::string(kHasReplacedData), true});
        return;
    }
    if (is_welcome(learner.server())) return handle_rejection(now, discovery_.admit(now, learner, out), learner, out);
    out.emplace_back(Note{learner.name() + " is not a member, so it gets no data until a change of members names it"});
}

void Leader::on(Instant now, const Invite& invite, Outputs& out) {
    ZABD_ASSERT(epoch_.established());
    invited_.insert(invite.servers.begin(), invite.servers.end());
    review_learners(now, out);
}

void Leader::review_learners(Instant now, Outputs& out) {
    std::vector<LearnerHandler*> admitted;
    for (auto& [link, learner] : learners_) {
        if (learner.phase() >= LearnerHandler::Phase::kInfo) {
            learner.set_dismissed(now, !is_welcome(learner.server()), out);
        } else if (learner.phase() == LearnerHandler::Phase::kUnlisted && is_welcome(learner.server()) &&
                   !learner.has_replaced_data()) {
            admitted.push_back(&learner);
        }
    }
    for (auto* learner : admitted)
        if (!failure_) handle_rejection(now, discovery_.admit(now, *learner, out), *learner, out);
}

void Leader::on(Instant now, const SnapshotOpened& opened, Outputs& out) {
    auto* learner = learners_.find(opened.link);
    if (!learner || learner->phase() != LearnerHandler::Phase::kOpening) return;
    epoch_.note_progress(now);
    learner->on(now, opened, out);
}

void Leader::on(Instant now, const SnapshotStreamed& streamed, Outputs& out) {
    auto* learner = learners_.find(streamed.link);
    if (!learner || learner->phase() != LearnerHandler::Phase::kStreaming) return;
    epoch_.note_progress(now);
    learner->on(now, streamed, out);
}

void Leader::on(Instant now, const LogRead& read, Outputs& out) {
    auto* learner = learners_.find_reader(read.tag);
    if (!learner) return;
    epoch_.note_progress(now);
    if (learner->on(now, read, out)) return;
    const auto cursor = learner->feed().cursor();
    learners_.note_unreadable(cursor);
    drop(now, *learner,
         "needs the records after " + hex(cursor) +
             ", which the log no longer has: it gets a snapshot when it reconnects",
         out);
}

void Leader::handle_newleader_ack(Instant now, LearnerHandler& learner, Zxid zxid, Outputs& out) {
    if (learner.phase() != LearnerHandler::Phase::kNewLeader || zxid != start_of(epoch_.number()))
        return;  // the ACK of UPTODATE, for example
    ZABD_ASSERT(epoch_.phase() >= LeaderEpoch::Phase::kSyncing);
    learner.acknowledge_newleader();
    epoch_.note_progress(now);
    if (learner.establishes()) epoch_.count_newleader_ack(learner.server());
    if (!epoch_.established()) {
        establish(now, out);
        // Another save of our hard state has come between. We would lose the requests that follow this ACK.
        if (learner.ahead_of_us()) drop(now, learner, "serves before our disk is ready", out);
        return;
    }
    broadcast_.add(now, learner, out);
    commit(now, out);
}

/// Begins the broadcast, if a quorum has our history by now.
void Leader::establish(Instant now, Outputs& out) {
    if (epoch_.established()) return;
    if (epoch_.establish()) {
        learners_.count_confirmations(now);
        broadcast_.begin(now, out);
        ZABD_ASSERT(replica_.committed() == epoch_.history_initial());
        commit(now, out);
    }
    send_early_up_to_dates(now, out);
}

void Leader::send_early_up_to_dates(Instant now, Outputs& out) {
    if (failure_) return;
    for (auto& [link, learner] : learners_) learner.send_early_up_to_date(now, learners_.confirmed_at(), out);
}

// --- broadcast -------------------------------------------------------------------------------------------------------

bool Leader::accepts() const {
    if (!epoch_.may_serve() || failure_) return false;
    return epoch_.standalone() || (!transfer_.stepping_down() && !replica_.members().proposed() && !epoch_.removed() &&
                                   !epoch_.counter_exhausted());
}

void Leader::on(Instant now, const Submit& submit, Outputs& out) {
    ZABD_ASSERT(accepts());
    broadcast_.propose(now, submit, out);
}

void Leader::handle_ack(Instant now, LearnerHandler& learner, Zxid zxid, Outputs& out) {
    if (learner.phase() < LearnerHandler::Phase::kCatchingUp)
        return drop(now, learner, "sent ACK " + hex(zxid) + " before it was sent a record", out);
    if (zxid.counter() == 0) return handle_newleader_ack(now, learner, zxid, out);
    if (!learner.acknowledge(zxid))
        return drop(now, learner, "acknowledged " + hex(zxid) + ", which it was not sent", out);
    learner.measure_ack(now);
    if (!learner.up_to_date() || !learner.votes()) return;
    broadcast_.count_ack(now, learner);
    commit(now, out);
}

void Leader::on_storage_progress(Instant now, Outputs& out) {
    if (failure_) return;
    discovery_.on_storage_progress(now, out);
    establish(now, out);
    if (!epoch_.established() || hard_state_.saving_members()) return;
    broadcast_.count_own_log(now);
    commit(now, out);
}

void Leader::commit(Instant now, Outputs& out) {
    const auto members_before = replica_.members().revision();
    broadcast_.commit(now, out);
    if (replica_.members().revision() != members_before) {
        invited_.clear();
        review_learners(now, out);
    }
    if (auto why = transfer_.finish()) fail(std::move(*why));
}

void Leader::on(const RotateKey& rotate, Outputs& out) {
    ZABD_ASSERT(epoch_.established());
    if (!learners_.why_cannot_rotate_key().empty()) return;
    hard_state_.rotate_key(wire::renewed(replica_.hard_state().secret, rotate.random), out);
    for (const auto& [link, learner] : learners_)
        if (learner.up_to_date()) learner.send_key(out);
}

// --- the end of our leadership ---------------------------------------------------------------------------------------

void Leader::on(Instant now, const StepDown&) {
    ZABD_ASSERT(epoch_.established());
    if (transfer_.stepping_down() || !can_step_down()) return;
    transfer_.step_down(now);
    if (auto why = transfer_.finish()) fail(std::move(*why));
}

void Leader::tick(Instant now, const Lag& own_lag, Outputs& out) {
    if (epoch_.standalone()) return;
    learners_.check_quorum(now);
    review_learners(now, out);
    learners_.keep_alive(now, out);
    discovery_.tick(now, out);
    check_learners(now, out);
    check_lag(own_lag);
    check_disk_space(now, out);
    if (!epoch_.established()) {
        const auto limit = replica_.options().init_timeout();
        if (now - epoch_.progress_at() > limit)
            fail("no quorum has followed, and no progress was made for " + std::to_string(limit.count()) +
                 " ms (initLimit)");
        return;
    }
    if (accepts() && !transfer_.cooling_down(now) && transfer_.wanted_for_priority(now, own_lag, out))
        on(now, StepDown{});
    transfer_.tick(now, out);
    confirmations_.include_newcomers(out);
}

void Leader::check_learners(Instant now, Outputs& out) {
    std::vector<std::pair<const LearnerHandler*, std::string>> lost;
    for (auto& [link, learner] : learners_) {
        learner.measure_lag();
        auto why = learner.is_barred_by_tenants() ? std::string(kRefusedForTenants) : learner.why_lost(now);
        if (!why.empty()) lost.emplace_back(&learner, std::move(why));
    }
    for (const auto& [learner, why] : lost) drop(now, *learner, why, out);
}

void Leader::check_lag(const Lag& own_lag) {
    const auto lag = own_lag.current();
    if (lag > replica_.options().sync_timeout() || (lag > Lag::kSlow && learners_.quorum_lags_less(lag / 2)))
        fail(own_lag.text(replica_.stalled(), replica_.disk().full()));
}

void Leader::check_disk_space(Instant now, Outputs& out) {
    if (!replica_.disk().full() || !accepts() || transfer_.cooling_down(now)) return;
    if (transfer_.wanted_for_disk_space(now, out)) return on(now, StepDown{});
    if (replica_.disk().log_space_low() && epoch_.recorded().first != 0)
        fail("the disks are full: beginning an epoch in which reconnects need no space");
}

std::string Leader::why_not_serving() const {
    if (const auto stall = stall_text(replica_.stalled()); !stall.empty())
        return "elected as leader, but " + stall + ".";
    if (epoch_.established()) return "leading, and still applying what was committed before.";
    if (auto why = discovery_.why_blocked(); !why.empty()) return why;
    return "elected as leader, but no quorum follows yet." + learners_.waiting_for();
}

}  // namespace zabd::zab
