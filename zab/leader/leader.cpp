#include "zab/leader/leader.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "wire/jute.hpp"
#include "wire/txn_dialect.hpp"
#include "zab/alive.hpp"
#include "zab/unserved_report.hpp"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

namespace zabd::zab {

using wire::PacketType;

namespace {

constexpr Millis kDiskPatience{1000};     // with our own disk, while others could go on without us
constexpr Millis kHandOverPause{10'000};  // after an attempt to step down by ourselves
constexpr Millis kProbation{3000};  // of a follower with a higher priority, which may be restarting again and again

}  // namespace

Leader::Leader(Replica& replica, bool alone)
    : replica_(replica), alone_(alone), history_initial_(replica.history().last()), proposed_(history_initial_) {}

void Leader::begin(Instant now, Outputs& out) {
    progress_at_ = ping_at_ = now;
    const auto& state = replica_.hard_state();
    accepted_max_ = std::max({state.accepted_epoch, state.current_epoch, history_initial_.epoch(),
                              replica_.epoch_noted(), members().latest().version().epoch()});
    if (alone_) {
        phase_ = Phase::kServing;
        epoch_ = history_initial_.epoch();
        durable_[self()] = replica_.durable();
        return commit(now, out);
    }
    infos_.add(self(), true);
    choose_epoch(out);
}

void Leader::end(Outputs& out) {
    for (const auto& [link, learner] : learners_) out.emplace_back(CloseLink{link, failure_.value_or("")});
    learners_.clear();
}

// --- links -----------------------------------------------------------------------------------------------------------

std::string Leader::Learner::name() const { return phase == Phase::kNew ? "a learner" : server_name(server); }

void Leader::on(Instant now, const LinkOpened& opened) {
    Learner learner;
    learner.link = opened.link;
    learner.exposed = opened.exposed;
    learner.acked_at = now;
    hear(now, learner);
    learners_.emplace(opened.link, std::move(learner));
}

void Leader::on(Instant now, const LinkClosed& closed, Outputs& out) {
    const auto found = learners_.find(closed.link);
    if (found == learners_.end()) return;
    const auto learner = std::move(found->second);
    learners_.erase(found);
    round_.erase(closed.link);
    if (learner.phase == LearnerPhase::kNew) return;
    durable_.erase(learner.server);
    if (phase_ < Phase::kPromising) {
        infos_.all.erase(learner.server);
        infos_.with_history.erase(learner.server);
    }
    if (phase_ < Phase::kServing) newleader_acks_.erase(learner.server);
    if (learner.phase == LearnerPhase::kUpToDate)
        out.emplace_back(LearnerChanged{.link = learner.link, .server = learner.server});
    if (phase_ == Phase::kServing) check_quorum(now);
    if (phase_ == Phase::kServing && !learner.zabd && all_are_zabd()) set_mixed(false, out);  // it was no member
    check_confirmation(out);
}

void Leader::drop(Instant now, const Learner& learner, const std::string& why, Outputs& out) {
    const auto link = learner.link;  // `learner` ceases to exist below
    out.emplace_back(CloseLink{link, learner.name() + " " + why});
    on(now, LinkClosed{link}, out);
}

void Leader::on(Instant now, const LinkActive& active) {
    if (auto* learner = find(active.link)) hear(now, *learner);
}

void Leader::hear(Instant now, Learner& learner) const {
    learner.heard = now;
    learner.heard_lived = replica_.lived();
}

void Leader::on(Instant now, const LinkCongested& congested, Outputs& out) {
    auto* learner = find(congested.link);
    if (!learner) return;
    learner->congested = congested.congested;
    learner->heard = progress_at_ = now;  // it reads what we send
    feed(now, *learner, out);
}

Leader::Learner* Leader::find(LinkId link) {
    const auto found = learners_.find(link);
    return found == learners_.end() ? nullptr : &found->second;
}

void Leader::send(const Learner& learner, PacketType type, Zxid zxid, Bytes data, Outputs& out) const {
    out.emplace_back(SendPacket{learner.link, {type, zxid, std::move(data)}});
}

void Leader::on(Instant now, const Packet& packet, Outputs& out) {
    auto* learner = find(packet.link);
    if (!learner || failure_) return;
    hear(now, *learner);
    handle(now, *learner, packet.packet, out);
}

void Leader::handle(Instant now, Learner& learner, const wire::QuorumPacket& packet, Outputs& out) {
    switch (packet.type) {
        case PacketType::kFollowerInfo:
        case PacketType::kObserverInfo: return handle_info(now, learner, packet, out);
        case PacketType::kAckEpoch: return handle_ack_epoch(now, learner, packet, out);
        case PacketType::kAck: return handle_ack(now, learner, packet.zxid, out);
        case PacketType::kAlive: return handle_alive(now, learner, packet.data.view());
        case PacketType::kPing:
            if (learner.phase != LearnerPhase::kUpToDate) {  // not an answer: it reports that it is still loading
                progress_at_ = now;
                return;
            }
            learner.pings_answered = std::min(learner.pings_answered + 1, learner.pings_sent);
            check_confirmation(out);
            [[fallthrough]];
        case PacketType::kRequest:
        case PacketType::kRevalidate:
            if (learner.phase != LearnerPhase::kUpToDate) return;
            return void(out.emplace_back(PacketForCore{learner.link, learner.server, packet}));
        default:
            return drop(now, learner,
                        "sent a packet of type " + std::to_string(static_cast<std::int32_t>(packet.type)) +
                            ", which is not for a leader",
                        out);
    }
}

// --- broadcast -------------------------------------------------------------------------------------------------------

bool Leader::accepts() const {
    if (!may_serve() || failure_) return false;
    return alone_ || (!step_down_by_ && !members().proposed() && !removed() &&
                      proposed_.counter() < replica_.options().counter_max);
}

Zxid Leader::next_zxid() const {
    // An ensemble gets above the epoch of its restore by the election.
    if (const auto& state = replica_.hard_state(); alone_ && state.lineage.unused(proposed_))
        return Zxid::of(state.accepted_epoch + 1, 1);
    if (proposed_.counter() < replica_.options().counter_max)
        return Zxid::of(proposed_.epoch(), proposed_.counter() + 1);
    ZABD_ASSERT(alone_ && proposed_.epoch() < std::numeric_limits<Epoch>::max());
    return Zxid::of(proposed_.epoch() + 1, 1);
}

void Leader::on(Instant now, const Submit& submit, Outputs& out) {
    ZABD_ASSERT(accepts());
    ZABD_ASSERT(submit.zxid == next_zxid());
    ZABD_ASSERT(alone_ || submit.zxid.epoch() == epoch_);
    proposed_ = submit.zxid;
    slow_commits_.proposed(now, submit.zxid);
    const auto appended = replica_.append(now, {submit.zxid, Bytes::copy_of(submit.txn)}, out);
    ZABD_ASSERT(appended.has_value());
    if (members().proposed()) follow_members(now);
    feed_all(now, out);
}

void Leader::feed_all(Instant now, Outputs& out) {
    for (auto& [link, learner] : learners_) feed(now, learner, out);
}

/// Sends the learner the records after its cursor, and NEWLEADER when it has caught up.
void Leader::feed(Instant now, Learner& learner, Outputs& out) {
    if (learner.phase < LearnerPhase::kCatchingUp || learner.reading != 0 || waits_for_change(learner)) return;
    const bool waits =
        learner.observes && (learner.phase == LearnerPhase::kNewLeader || learner.phase == LearnerPhase::kAcked);
    const auto target = learner.observes ? committed_for_learners() : replica_.history().last();
    if (learner.acked == learner.cursor) learner.acked_at = now;
    while (!waits && !learner.congested && learner.cursor < target) {
        const auto* record = replica_.history().next(learner.cursor);
        if (record == nullptr) {
            learner.reading = replica_.next_tag();
            return void(out.emplace_back(ReadLog{learner.reading, learner.cursor, replica_.options().catch_up_bytes}));
        }
        send_record(learner, *record, out);
    }
    if (learner.phase != LearnerPhase::kCatchingUp || learner.cursor < target) return;
    learner.phase = LearnerPhase::kNewLeader;
    // Some ZooKeeper releases ACK NEWLEADER before the records that came without a COMMIT are durable.
    learner.newleader_at = learner.zabd ? learner.cursor : learner.committed_sent;
    learner.heard = now;
    learner.members_sent = members().latest().version();
    send_members(learner, out);
    send(learner, PacketType::kNewLeader, start_of(epoch_), Bytes::copy_of(members().latest().text), out);
}

void Leader::on(Instant now, const LogRead& read, Outputs& out) {
    for (auto& [link, learner] : learners_) {
        if (learner.reading != read.tag) continue;
        learner.reading = 0;
        learner.heard = progress_at_ = now;
        // The learner will connect again and get a new sync plan (hazard Z-22): a snapshot, even if the log seems to
        // have the records by then.
        if (read.records.empty() || !follows(learner.cursor, read.records.front().zxid)) {
            unreadable_after_ = std::max(unreadable_after_, std::optional(learner.cursor));
            return drop(now, learner,
                        "needs the records after " + hex(learner.cursor) +
                            ", which the log no longer has: it gets a snapshot when it reconnects",
                        out);
        }
        if (waits_for_change(learner)) return;
        const auto target = learner.observes ? committed_for_learners() : replica_.history().last();
        for (const auto& record : read.records)
            if (record.zxid <= target) send_record(learner, record, out);
        return feed(now, learner, out);
    }
}

void Leader::send_record(Learner& learner, const LogRecord& record, Outputs& out) {
    ZABD_ASSERT(follows(learner.cursor, record.zxid));
    learner.cursor = record.zxid;
    auto txn = learner.zabd ? record.txn : wire::txn_for_zookeeper(record.txn, replica_.options().zookeeper);
    if (learner.observes && learner.phase == LearnerPhase::kUpToDate)
        return send_inform(learner, record.zxid, std::move(txn), out);
    send(learner, PacketType::kProposal, record.zxid, std::move(txn), out);
    const bool commits_follow = learner.phase == LearnerPhase::kCatchingUp || learner.phase == LearnerPhase::kUpToDate;
    if (commits_follow && learner.uncommitted.empty() && record.zxid <= committed_for_learners()) {
        learner.committed_sent = record.zxid;
        send_commit(learner, record.zxid, out);
    } else {
        learner.uncommitted.push_back(record.zxid);
    }
}

/// A ZooKeeper learner needs a COMMIT for each record. For a zabd learner, one COMMIT covers all records before it.
void Leader::send_commits(Learner& learner, Outputs& out) {
    if (learner.phase != LearnerPhase::kUpToDate) return;
    auto& waiting = learner.uncommitted;
    while (!waiting.empty() && waiting.front() <= replica_.committed()) {
        const auto zxid = waiting.front();
        waiting.pop_front();
        const bool last = waiting.empty() || waiting.front() > replica_.committed();
        if (last || !learner.zabd) send_commit(learner, zxid, out);
    }
}

void Leader::commit(Instant now, Outputs& out) {
    if (phase_ != Phase::kServing) return;
    const auto reached = membership().committed(durable_);
    ZABD_ASSERT(reached <= replica_.history().last());
    if (reached > replica_.committed()) {
        const bool changes = members().proposed() && members().proposed()->version() <= reached;
        replica_.commit(reached, out);
        if (changes) activate(now, out);
        if (auto line = slow_commits_.committed(now, reached)) out.emplace_back(Note{std::move(*line), true});
        for (auto& [link, learner] : learners_) {
            send_commits(learner, out);
            if (learner.observes || changes) feed(now, learner, out);
        }
    }
    replica_.deliver(out);
    hand_over();
}

void Leader::on_disk(Instant now, Outputs& out) {
    if (failure_) return;
    if (phase_ == Phase::kPromising && !replica_.disk().saving()) {
        phase_ = Phase::kPromised;
        progress_at_ = now;
        promises_.add(self(), true);
        for (auto& [link, learner] : learners_)
            if (learner.phase == LearnerPhase::kInfo) send_leader_info(now, learner, out);
        begin_sync(now, out);
    }
    if (phase_ == Phase::kSyncing) count_newleader_acks(now, out);
    if (phase_ != Phase::kServing || replica_.disk().saving_members()) return;
    durable_[self()] = replica_.durable();
    slow_commits_.durable(now, self(), replica_.durable());
    commit(now, out);
}

// --- the end of our leadership ---------------------------------------------------------------------------------------

/// Ends our leadership if the counter has run out or we shall step down, as soon as everything proposed is delivered.
/// After the next election the ensemble has a new epoch.
void Leader::hand_over() {
    const bool used_up = !alone_ && proposed_.counter() >= replica_.options().counter_max;
    if (!used_up && !step_down_by_ && !removed()) return;
    if (replica_.delivered() != replica_.history().last()) return;
    if (removed()) return fail("the members have changed, and this server may not lead them");
    if (step_down_by_) successor_ = best_successor();
    if (used_up) return fail("epoch " + std::to_string(epoch_) + " is used up");
    if (successor_) fail("stepping down in favour of " + server_name(*successor_));
}

void Leader::on(Instant now, const StepDown&) {
    if (step_down_by_ || !can_step_down()) return;
    step_down_by_ = now + replica_.options().tick;
    hand_over();
}

bool Leader::can_step_down() const {
    return !alone_ && may_serve() && !failure_ &&
           std::ranges::any_of(learners_, [&](const auto& entry) { return could_succeed(entry.second); });
}

bool Leader::could_succeed(const Learner& learner) const {
    return learner.phase == LearnerPhase::kUpToDate && learner.votes && membership().may_lead(learner.server);
}

/// Of the followers with our whole history the one that would win an election: room on the disk counts first, then the
/// priority, then the server id.
std::optional<ServerId> Leader::best_successor() const {
    const Learner* best = nullptr;
    const auto rank = [](const Learner& learner) {
        return std::tuple(!learner.disk_full, learner.priority, learner.server);
    };
    for (const auto& [link, learner] : learners_) {
        if (!could_succeed(learner) || learner.acked != replica_.history().last()) continue;
        if ((replica_.disk().full() && learner.disk_full) || learner.priority < priority_wanted_) continue;
        if (!best || rank(learner) > rank(*best)) best = &learner;
    }
    return best ? std::optional(best->server) : std::nullopt;
}

// --- staying the leader ----------------------------------------------------------------------------------------------

void Leader::ping(Learner& learner, Outputs& out) {
    // To a zabd learner, data in a PING mean that a ZooKeeper server is a member.
    const bool mixed = learner.zabd && replica_.hard_state().mixed();
    send(learner, PacketType::kPing, proposed_, mixed ? Bytes::copy_of("m") : Bytes{}, out);
    if (learner.phase == LearnerPhase::kUpToDate) ++learner.pings_sent;  // the others do not answer
}

/// A quorum must answer a ping that was sent after the request. Links are first in, first out, and a voter answers only
/// the leader that it follows, so these voters still followed us after the request (hazard Z-34).
void Leader::on(const Confirm&, Outputs& out) {
    ++to_confirm_;
    if (confirming_ == 0) begin_confirmation(out);
}

void Leader::begin_confirmation(Outputs& out) {
    confirming_ = std::exchange(to_confirm_, 0);
    round_.clear();
    if (confirming_ == 0) return;
    for (auto& [link, learner] : learners_) {
        if (learner.phase != LearnerPhase::kUpToDate || !learner.votes) continue;
        ping(learner, out);
        round_[link] = learner.pings_sent;
    }
    check_confirmation(out);
}

void Leader::check_confirmation(Outputs& out) {
    if (confirming_ == 0 || failure_) return;
    std::set<ServerId> confirmed{self()};
    for (const auto& [link, answer] : round_) {
        const auto& learner = learners_.at(link);
        if (learner.pings_answered >= answer) confirmed.insert(learner.server);
    }
    if (!membership().has_quorum(confirmed)) return;
    for (auto left = std::exchange(confirming_, 0); left > 0; --left) out.emplace_back(Confirmed{});
    begin_confirmation(out);
}

void Leader::tick(Instant now, Outputs& out) {
    if (alone_) return;
    const auto& options = replica_.options();
    if (now - ping_at_ >= options.tick / 2) {
        ping_at_ = now;
        for (auto& [link, learner] : learners_)
            if (learner.phase >= LearnerPhase::kNewLeader) ping(learner, out);
    }
    if (now - alive_at_ >= kAliveEvery) {
        alive_at_ = now;
        count_confirmations(now);
        for (const auto& [link, learner] : learners_) send_alive(now, learner, out);
    }
    admit_zookeeper(now, out);
    check_learners(now, out);
    check_disk(now, out);
    if (phase_ < Phase::kServing) {
        const auto limit = replica_.ticks(options.init_limit);
        if (now - progress_at_ > limit)
            fail("no quorum has followed, and no progress was made for " + std::to_string(limit.count()) +
                 " ms (initLimit)");
        return;
    }
    check_quorum(now);
    check_priorities(now, out);
    if (step_down_by_ && now >= *step_down_by_) {
        step_down_by_.reset();
        priority_wanted_ = 0;
        out.emplace_back(Note{"not stepping down: no follower got our whole history within a tick"});
    }
    // Voters that came up to date since the round began may be needed for a quorum: begin again with all of them.
    if (confirming_ != 0 && round_.size() < synced(false)) {
        to_confirm_ += std::exchange(confirming_, 0);
        begin_confirmation(out);
    }
}

void Leader::send_alive(Instant now, const Learner& learner, Outputs& out) const {
    if (!learner.knows_alive || learner.phase == LearnerPhase::kStreaming) return;
    Bytes data;
    if (learner.recorded) data = Bytes::copy_of(wire::encoded(learner.contact.next(now, confirmed_at_)));
    send(learner, PacketType::kAlive, Zxid{}, std::move(data), out);
}

void Leader::handle_alive(Instant now, Learner& learner, std::string_view data) {
    const auto alive = wire::decoded<wire::Alive>(data);
    learner.disk_full = alive ? alive->disk_full : data == kDiskFull;
    if (!alive) return;
    learner.contact.on(now, *alive);
    count_confirmations(now);
}

/// The latest time at which a quorum still followed us. Voters that do not echo our clock count when we have heard them;
/// those without ALIVE speak only twice a tick.
void Leader::count_confirmations(Instant now) {
    std::vector<std::pair<Instant, ServerId>> times{{now, self()}};
    for (const auto& [link, learner] : learners_) {
        if (!learner.votes) continue;
        const auto heard = learner.heard + (learner.knows_alive ? Millis(0) : replica_.options().tick / 2);
        const auto time = learner.recorded ? learner.contact.confirmed_at() : std::min(heard, now);
        if (time) times.emplace_back(*time, learner.server);
    }
    std::ranges::sort(times, std::greater{});
    std::set<ServerId> voters;
    for (const auto& [time, server] : times) {
        voters.insert(server);
        if (membership().has_quorum(voters)) return void(confirmed_at_ = std::max(confirmed_at_, time));
    }
}

void Leader::check_disk(Instant now, Outputs& out) {
    const auto stalled = replica_.stalled(now);
    const auto limit = replica_.ticks(replica_.options().sync_limit);
    if (stalled > limit || (stalled > kDiskPatience && goes_on_without_us()))
        return fail("our disk has not finished a write for " + std::to_string(stalled.count()) + " ms");
    if (!replica_.disk().full() || !accepts() || now < hand_over_at_) return;
    const bool others_have_room = std::ranges::any_of(
        learners_, [&](const auto& entry) { return could_succeed(entry.second) && !entry.second.disk_full; });
    if (!others_have_room && replica_.disk().log_short() && recorded_.first != 0)
        return fail("the disks are full: beginning an epoch in which reconnects need no space");
    if (!others_have_room) return;
    hand_over_at_ = now + kHandOverPause;
    out.emplace_back(Note{"our disk is full, and a follower's is not: stepping down", true});
    on(now, StepDown{});
}

void Leader::check_priorities(Instant now, Outputs& out) {
    if (now < hand_over_at_) return;
    for (const auto& [link, learner] : learners_) {
        if (learner.priority <= replica_.options().priority || !could_succeed(learner) || learner.disk_full) continue;
        if (now - learner.up_to_date_at < kProbation || !accepts() || !why_not_ready(now, learner.server).empty())
            continue;
        hand_over_at_ = now + kHandOverPause;
        priority_wanted_ = learner.priority;
        out.emplace_back(Note{learner.name() + " has a higher zabd.leaderPriority: stepping down"});
        return on(now, StepDown{});
    }
}

/// A quorum of followers has on disk what our own disk has not finished.
bool Leader::goes_on_without_us() const {
    std::set<ServerId> ahead;
    for (const auto& [link, learner] : learners_)
        if (could_succeed(learner) && learner.acked > replica_.durable()) ahead.insert(learner.server);
    return phase_ == Phase::kServing && membership().has_quorum(ahead);
}

void Leader::check_learners(Instant now, Outputs& out) {
    const auto& options = replica_.options();
    std::vector<std::pair<const Learner*, std::string>> lost;
    for (const auto& [link, learner] : learners_) {
        const bool synced = learner.phase >= LearnerPhase::kAcked;
        const auto limit = replica_.ticks(synced ? options.sync_limit : options.init_limit);
        const auto for_too_long = [&] { return " for more than " + std::to_string(limit.count()) + " ms"; };
        if (now - learner.heard > limit) {
            lost.emplace_back(&learner, "has been silent" + for_too_long());
        } else if (learner.phase == LearnerPhase::kUpToDate && !learner.observes && learner.acked < learner.cursor &&
                   now - learner.acked_at > limit) {
            lost.emplace_back(&learner,
                              "has not acknowledged the records after " + hex(learner.acked) + for_too_long());
        }
    }
    for (const auto& [learner, why] : lost) drop(now, *learner, why, out);
}

void Leader::check_quorum(Instant now) {
    const auto limit = replica_.ticks(replica_.options().sync_limit);
    if (hears_quorum(now, limit)) return;
    fail("lost the quorum: not heard:" + names_of_unheard(voters_heard(now, limit)));
}

std::string Leader::names_of_unheard(const std::set<ServerId>& heard) const {
    std::string names;
    for (const auto voter : membership().voters())
        if (!heard.contains(voter)) names += " " + server_name(voter);
    return names;
}

bool Leader::hears_quorum(Instant now, Millis within) const {
    return alone_ || membership().has_quorum(voters_heard(now, within));
}

bool Leader::hears(const Learner& learner, Instant now, Millis within) const {
    const auto silence = replica_.options().silence;
    if (learner.knows_alive && silence != Millis(0) && replica_.lived() - learner.heard_lived > silence) return false;
    return now - learner.heard <= within;
}

/// The voters that follow us and were heard within that time, and ourselves.
std::set<ServerId> Leader::voters_heard(Instant now, Millis within) const {
    std::set<ServerId> heard{self()};
    for (const auto& [link, learner] : learners_)
        if (learner.votes && learner.phase >= LearnerPhase::kAcked && hears(learner, now, within))
            heard.insert(learner.server);
    return heard;
}

std::set<ServerId> Leader::voters_connected(Instant now) const {
    std::set<ServerId> connected{self()};
    for (const auto& [link, learner] : learners_)
        if (learner.votes && !(learner.promised_before && phase_ < Phase::kSyncing) &&
            hears(learner, now, Millis::max()))
            connected.insert(learner.server);
    return connected;
}

// --- status ----------------------------------------------------------------------------------------------------------

std::string Leader::why_not_serving(Instant now) const {
    if (!replica_.settled() && replica_.stalled(now) > kDiskPatience)
        return "elected as leader, but our disk has not finished a write for " + seconds_text(replica_.stalled(now)) +
               ".";
    if (established()) return "leading, and still applying what was committed before.";
    std::set<ServerId> connected{self()};
    std::string loading;
    for (const auto& [link, learner] : learners_) {
        if (learner.phase == LearnerPhase::kNew) continue;
        connected.insert(learner.server);
        if (learner.phase >= LearnerPhase::kOpening && learner.phase < LearnerPhase::kAcked)
            loading += " " + learner.name();
    }
    std::string text = "elected as leader, but no quorum follows yet.";
    if (const auto names = names_of_unheard(connected); !names.empty()) text += " Not connected:" + names + ".";
    if (!loading.empty()) text += " Receiving our history:" + loading + ".";
    return text;
}

std::size_t Leader::synced(bool observers) const {
    return static_cast<std::size_t>(std::ranges::count_if(learners_, [&](const auto& entry) {
        const auto& learner = entry.second;
        return learner.phase == LearnerPhase::kUpToDate && (observers ? is_observer(learner) : learner.votes);
    }));
}

std::vector<LearnerStatus> Leader::learners() const {
    std::vector<LearnerStatus> all;
    for (const auto& [link, learner] : learners_) {
        if (learner.phase == LearnerPhase::kNew) continue;
        all.push_back({.server = learner.server,
                       .observes = is_observer(learner),
                       .up_to_date = learner.phase == LearnerPhase::kUpToDate,
                       .acked = learner.observes ? learner.cursor : learner.acked,
                       .multi_address = learner.multi_address});
    }
    return all;
}

Zxid Leader::log_needed() const {
    auto needed = kZxidUnknown;
    for (const auto& [link, learner] : learners_) {
        if (learner.phase == LearnerPhase::kOpening) return Zxid{};
        if (learner.phase > LearnerPhase::kOpening) needed = std::min(needed, learner.cursor);
    }
    return needed;
}

}  // namespace zabd::zab
