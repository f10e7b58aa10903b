#include "zab/leader/learner_handler.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "zab/events.hpp"
#include "zab/leader/sync_plan.hpp"
#include "zab/membership.hpp"

#include <utility>

namespace zabd::zab {

using wire::PacketType;

namespace {

/// For a removed member to apply its removal, and to answer the client that has asked for it. zabd leaves sooner.
constexpr Millis kFarewell{1000};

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

}  // namespace

LearnerHandler::LearnerHandler(const Replica& replica, const LeaderEpoch& epoch, Instant now, const LinkOpened& opened)
    : replica_(replica),
      epoch_(epoch),
      link_(opened.link),
      exposed_(opened.exposed),
      feed_(replica, epoch, opened.link),
      liveness_(replica, opened.link, now) {}

// --- discovery -------------------------------------------------------------------------------------------------------

void LearnerHandler::introduce(const wire::LearnerInfo& info, Epoch accepted, bool observes) {
    ZABD_ASSERT(phase_ == Phase::kNew);
    ZABD_ASSERT(server_id(info.server));
    ZABD_ASSERT(server_id(info.server) != replica_.options().self);
    phase_ = Phase::kUnlisted;
    info_ = info;
    accepted_ = accepted;
    feed_.introduce(info, observes);
    liveness_.introduce(info);
    update_members();
}

void LearnerHandler::admit() {
    ZABD_ASSERT(phase_ == Phase::kUnlisted);
    phase_ = Phase::kInfo;
}

void LearnerHandler::set_dismissed(Instant now, bool dismissed, Outputs& out) {
    ZABD_ASSERT(phase_ >= Phase::kInfo);
    if (dismissed == dismissed_at_.has_value()) return;
    dismissed_at_ = dismissed ? std::optional(now) : std::nullopt;
    send_records(now, out);
}

void LearnerHandler::update_members() {
    if (phase_ == Phase::kNew) return;
    const bool voter = replica_.members().joint().votes(server());
    if (voter) feed_.promote();
    votes_ = voter && !feed_.observes();
}

void LearnerHandler::send_leader_info(Instant now, Instant confirmed_at, Outputs& out) {
    ZABD_ASSERT(phase_ == Phase::kInfo);
    ZABD_ASSERT(epoch_.phase() >= LeaderEpoch::Phase::kPromised);
    const auto& state = replica_.hard_state();
    wire::LeaderInfo ours;
    ours.withholds_secret = info_.zabd && exposed_;
    if (info_.zabd && !exposed_) ours.secret = state.secret;
    ours.lineage = state.lineage;
    ours.former_timeout = state.former_timeout;
    if (info_.zabd) ours.timelines = epoch_.timelines();
    ours.mixed = state.mixed();
    ours.enforces_tenants = replica_.options().enforces_tenants;
    ours.forms_new = epoch_.phase() < LeaderEpoch::Phase::kSyncing && epoch_.history_initial() == Zxid{};
    ours.recorded = info_.zabd ? epoch_.recorded() : wire::RecordedEpochs{};
    phase_ = Phase::kPromised;
    // ALIVE comes first. A learner that has only LEADERINFO would expect no heartbeats, so if we
    // failed just then, it would wait for initLimit.
    send_alive(now, {confirmed_at}, out);
    send(PacketType::kLeaderInfo, start_of(epoch_.number()), encoded_info(ours), out);
}

void LearnerHandler::send_key(Outputs& out) const {
    ZABD_ASSERT(up_to_date());
    ZABD_ASSERT(!exposed_);
    const wire::LeaderInfo ours{.secret = replica_.hard_state().secret};
    send(PacketType::kLeaderInfo, start_of(epoch_.number()), encoded_info(ours), out);
}

void LearnerHandler::acknowledge_epoch(Zxid last, bool promised_before) {
    ZABD_ASSERT(phase_ == Phase::kPromised);
    phase_ = Phase::kWaiting;
    // An empty learner gets a snapshot, shorter than the whole log, or a DIFF if we have no records.
    last_ = no_history() && !info_.copied && replica_.history().last() != Zxid{} ? kZxidUnknown : last;
    promised_before_ = promised_before;
}

// --- synchronisation -------------------------------------------------------------------------------------------------

void LearnerHandler::begin_sync(Instant now, std::optional<Zxid> unreadable_after, Outputs& out) {
    ZABD_ASSERT(phase_ == Phase::kWaiting);
    ZABD_ASSERT(epoch_.phase() >= LeaderEpoch::Phase::kSyncing);
    const auto& history = replica_.history();
    auto plan = plan_sync(history, epoch_.committed_for_learners(),
                          {last_, info_.zabd, info_.provisional, votes_ && !epoch_.established()});
    if (plan.cursor <= unreadable_after) plan = {};  // a snapshot
    out.emplace_back(Note{sync_note(plan, name(), last_, history.begin())});
    if (plan.kind == SyncPlan::Kind::kSnap) {
        phase_ = Phase::kOpening;
        out.emplace_back(OpenSnapshot{link_});
        return;
    }
    phase_ = Phase::kCatchingUp;
    feed_.place(plan.cursor);
    feed_.continue_log();
    feed_.start();
    send(plan.kind == SyncPlan::Kind::kDiff ? PacketType::kDiff : PacketType::kTrunc, plan.zxid, {}, out);
    send_records(now, out);
}

void LearnerHandler::on(Instant now, const SnapshotOpened& opened, Outputs& out) {
    ZABD_ASSERT(phase_ == Phase::kOpening);
    ZABD_ASSERT(opened.zxid <= replica_.delivered());
    phase_ = Phase::kStreaming;
    feed_.place(opened.zxid);
    liveness_.note_progress(now);
    // Our checkpoint may still be a ZooKeeper leader's snapshot, which is consistent only with the records after it.
    const bool fuzzy = opened.zxid < replica_.hard_state().fuzzy_until;
    feed_.send_members(out);
    send(PacketType::kSnap, opened.zxid, fuzzy ? Bytes::copy_of(kFuzzySnapshot) : Bytes{}, out);
    out.emplace_back(StreamSnapshot{link_});
}

void LearnerHandler::on(Instant now, const SnapshotStreamed&, Outputs& out) {
    ZABD_ASSERT(phase_ == Phase::kStreaming);
    phase_ = Phase::kCatchingUp;
    feed_.start();
    liveness_.note_progress(now);
    send_records(now, out);
}

void LearnerHandler::send_records(Instant now, Outputs& out) {
    if (dismissed_at_) return;
    const auto sent_before = feed_.cursor();
    const bool caught_up = feed_.send_records(out);
    if (timed_ == Zxid{} && feed_.cursor() != sent_before && up_to_date() && !feed_.observes()) {
        timed_ = feed_.cursor();
        timed_since_ = now;
        backlog_.add(records_between(feed_.acked(), replica_.history().last()));
    }
    if (!caught_up) return;
    ZABD_ASSERT(phase_ == Phase::kCatchingUp);
    phase_ = Phase::kNewLeader;
    liveness_.note_progress(now);
}

bool LearnerHandler::on(Instant now, const LogRead& read, Outputs& out) {
    liveness_.note_progress(now);
    if (!feed_.send_read(read, out)) return false;
    send_records(now, out);
    return true;
}

void LearnerHandler::on(Instant now, const LinkDrained&, Outputs& out) {
    if (!feed_.has_credit()) liveness_.note_progress(now);  // it reads what we send
    feed_.renew_credit();
    send_records(now, out);
}

void LearnerHandler::measure_ack(Instant now) {
    if (timed_ == Zxid{} || feed_.acked() < timed_) return;
    timed_ = {};
    ack_ms_.add(static_cast<std::uint64_t>((now - timed_since_).count()));
}

void LearnerHandler::send_early_up_to_date(Instant now, Instant confirmed_at, Outputs& out) {
    if (!info_.early_up_to_date || phase_ != Phase::kNewLeader || up_to_date_sent_) return;
    if (establishes() ? !epoch_.established_with(server()) : !epoch_.established()) return;
    up_to_date_sent_ = true;
    send_alive(now, {confirmed_at}, out);
    send(PacketType::kUpToDate, kZxidUnknown, {}, out);
}

void LearnerHandler::acknowledge_newleader() {
    ZABD_ASSERT(phase_ == Phase::kNewLeader);
    phase_ = Phase::kAcked;
    feed_.acknowledge_newleader();
}

void LearnerHandler::finish_sync(Instant now, Instant confirmed_at, Outputs& out) {
    ZABD_ASSERT(phase_ == Phase::kAcked);
    phase_ = Phase::kUpToDate;
    finished_at_ = replica_.uptime();
    lag_.note_peak(replica_.uptime(), Lag::kUnproven);
    send_alive(now, {confirmed_at}, out);  // so that it may answer its clients at once
    if (!std::exchange(up_to_date_sent_, true)) send(PacketType::kUpToDate, kZxidUnknown, {}, out);
    feed_.go_live();
    feed_.send_commits(out);
    send_records(now, out);
}

// --- heartbeats ------------------------------------------------------------------------------------------------------

void LearnerHandler::ping(Outputs& out) {
    ZABD_ASSERT(phase_ >= Phase::kCatchingUp);  // no packet may get into a snapshot
    // Answers are matched by their count, and we cannot know whether it would answer this one.
    if (ahead_of_us()) return;
    // To a zabd learner, data in a PING mean that a ZooKeeper server is a member.
    const bool mixed = info_.zabd && replica_.hard_state().mixed();
    send(PacketType::kPing, epoch_.proposed(), mixed ? Bytes::copy_of("m") : Bytes{}, out);
    if (up_to_date()) liveness_.count_ping();  // the others do not answer
}

void LearnerHandler::send_alive(Instant now, const QuorumContact& quorum, Outputs& out) {
    if (!info_.zabd || phase_ == Phase::kStreaming) return;
    liveness_.send_alive(now, quorum, up_to_date() ? std::optional(server()) : std::nullopt, out);
}

void LearnerHandler::process_heartbeats(Instant now, Outputs& out) {
    while (const auto alive = liveness_.next_alive(now)) {
        lag_.note_peak(replica_.uptime(), Millis(alive->lag_ms));
        if (alive->touches && phase_ >= Phase::kWaiting)
            out.emplace_back(
                PacketForCore{link_, server(), {PacketType::kPing, Zxid{}, Bytes::copy_of(*alive->touches)}});
    }
}

/// An observer sends no ACKs, so only its link shows here.
void LearnerHandler::measure_lag() {
    if (!up_to_date()) return;
    const auto now = replica_.uptime();
    const auto before =
        std::exchange(finished_, feed_.observes() ? feed_.cursor() : std::max(finished_, feed_.acked()));
    if (finished_ != before || finished_ == feed_.cursor()) finished_at_ = now;
    lag_.measure(now, {replica_.committed(), finished_, now - finished_at_});
}

void LearnerHandler::send(PacketType type, Zxid zxid, Bytes data, Outputs& out) const {
    out.emplace_back(SendPacket{link_, {type, zxid, std::move(data)}});
}

// --- status ----------------------------------------------------------------------------------------------------------

std::string LearnerHandler::name() const { return phase_ == Phase::kNew ? "a learner" : server_name(server()); }

bool LearnerHandler::no_history() const {
    return info_.no_history && !(info_.intact && epoch_.history_initial() == Zxid{});
}

LearnerStatus LearnerHandler::status() const {
    ZABD_ASSERT(phase_ != Phase::kNew);
    return {.server = server(),
            .observes = feed_.observes() || replica_.members().joint().observers().contains(server()),
            .up_to_date = up_to_date(),
            .acked = feed_.observes() ? feed_.cursor() : feed_.acked(),
            .multi_address = info_.multi_address || !info_.zabd,
            .lag = lag_.current(),
            .link = link(),
            .checks_lines = info_.checks_lines,
            .can_be_asked = up_to_date() ? info_.checks_lines : info_.checks_lines_early && phase_ < Phase::kOpening,
            .votes = votes_,
            .disk_full = liveness().disk_full(),
            .ack_ms = ack_ms_,
            .backlog = backlog_};
}

std::string LearnerHandler::why_lost(Instant now) const {
    if (dismissed_at_ && (!up_to_date() || now - *dismissed_at_ >= kFarewell)) return "is not a member any more";
    const auto& options = replica_.options();
    const auto limit = phase_ >= Phase::kAcked ? options.sync_timeout() : options.init_timeout();
    const auto for_too_long = [&] { return " for more than " + std::to_string(limit.count()) + " ms"; };
    if (liveness_.silent_for(now) > limit) return "has been silent" + for_too_long();
    // A zabd learner knows its lag, and protects its clients by itself, so it only has to make progress.
    const auto stalled = up_to_date() && !feed_.observes() ? replica_.uptime() - finished_at_ : Millis(0);
    if ((info_.zabd ? stalled : lag_.current()) > limit)
        return "has not acknowledged the records after " + hex(finished_) + for_too_long();
    return "";
}

std::string LearnerHandler::why_not_ready(Instant now) const {
    if (!up_to_date()) return "is still synchronising";
    if (!liveness_.heard_within(now, 2 * replica_.options().tick)) return "is silent";
    if (feed_.observes() && !info_.reconfigures) return "is a ZooKeeper observer, which acknowledges nothing";
    if (lag_.current() > 2 * replica_.options().tick || feed_.reading() != 0) return "lags at " + hex(status().acked);
    return "";
}

}  // namespace zabd::zab
