#include "zab/quorum_peer.hpp"

#include "base/assert.hpp"
#include "base/time.hpp"
#include "zab/consistency_check.hpp"
#include "zab/election/voter.hpp"
#include "zab/evidence.hpp"
#include "zab/failure_detector.hpp"
#include "zab/hard_state_tracker.hpp"
#include "zab/leader/early_learners.hpp"
#include "zab/leader/leader.hpp"
#include "zab/learner/learner.hpp"
#include "zab/learner/promise.hpp"
#include "zab/replica.hpp"
#include "zab/succession.hpp"
#include "zab/tenant_guard.hpp"
#include "zab/unreachable_winners.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace zabd::zab {

namespace {

/// Schedules the log line that says why clients are not served: first after a few seconds, then at growing intervals.
class UnservedReport {
public:
    static constexpr Millis kFirst{5000};
    static constexpr Millis kMax{600'000};

    /// True at most once for each time that a report is due.
    [[nodiscard]] bool due(Instant now, bool serving) {
        if (serving) {
            *this = {};
            return false;
        }
        if (!at_) at_ = now + kFirst;
        if (now < *at_) return false;
        pause_ = std::min(pause_ * 2, kMax);
        at_ = now + pause_;
        return true;
    }

private:
    std::optional<Instant> at_;
    Millis pause_ = kFirst;
};

/// A server without learners needs no records in memory for them.
Options without_window(Options options) {
    options.window_bytes_max = 0;
    return options;
}

}  // namespace

struct QuorumPeer::Impl {
    Impl(const Options& options, const Recovered& recovered)
        : standalone(options.standalone()),
          members(options, recovered.hard_state.members),
          hard_state(options, recovered.hard_state, members),
          replica(standalone ? without_window(options) : options, recovered, hard_state, members) {}

    // --- inputs ---
    void on(const Logged& logged, Outputs& out);
    void on(const Inherited& inherited, Outputs&) { hard_state.set_recorded(inherited.recorded); }
    void on(const ArchiveRead& read, Outputs&) { evidence.on(read); }
    void on(const Start& start, Outputs& out);
    void on(const Tick& tick, Outputs& out);
    void on(const Submit& submit, Outputs& out) {
        ZABD_ASSERT(leader);
        leader->on(now, submit, out);
    }
    void on(const Confirm& confirm, Outputs& out);
    void on(const StepDown& step_down, Outputs& out);
    void on(const RotateKey& rotate, Outputs& out);
    void on(const Invite& invite, Outputs& out) {
        if (leader && serving) leader->on(now, invite, out);
    }
    void on(const LogDurable& durable, Outputs& out);
    void on(const LogTruncated& truncated, Outputs& out);
    void on(const LogReportsDelayed& delayed, Outputs&) { replica.on(delayed); }
    void on(const CheckpointStep& step, Outputs&) { replica.on(step); }
    void on(const LogSpaceLow& log, Outputs&) { replica.on(log); }
    void on(const HoldDeliveries& hold, Outputs& out) {
        replica.on(hold);
        on_storage_progress(out);
    }
    void on(const DiskFull& disk, Outputs&) { replica.on(disk); }
    void on(const LogBegins& begins, Outputs&) { replica.on(begins); }
    void on(const LogRead& read, Outputs& out);
    void on(const HardStateSaved& saved, Outputs& out);
    void on(const LinkOpened& opened, Outputs& out);
    void on(const DialFailed& failed, Outputs& out);
    void on(const LinkClosed& closed, Outputs& out);
    void on(const LinkActive& active, Outputs& out);
    void on(const LinkDrained& drained, Outputs& out);
    void on(const Packet& packet, Outputs& out);
    void on(const SnapshotOpened& opened, Outputs& out);
    void on(const SnapshotStreamed& streamed, Outputs& out);
    void on(const SnapshotProgress& progress, Outputs& out);
    void on(const SnapshotInstalled& installed, Outputs& out);
    void on(const ElectionMessage& message, Outputs& out);
    void on(const ElectionLink& link, Outputs& out);
    void on(const ReportReceived& received, Outputs& out) {
        failure_detector.note_activity(received.from);
        consistency_check.on(received, out);
        tenant_guard.on(received);
        if (serving && learner && learner->leader() == received.from)
            consistency_check.on_leaders_report(received.report);
        if (serving) save_member_support(out);
        round_trips.on_report(now, received.from, received.report.timing);
        if (wants_standby(received)) out.emplace_back(KeepStandby{received.from});
    }
    void on(const HeartbeatReceived& received, Outputs& out);
    void on(const ReportTouches& report, Outputs& out) {
        ZABD_ASSERT(learner);
        learner->on(now, report, out);
    }
    void on(const Revoke& revoke, Outputs&) {
        if (leader) leader->on(revoke);
    }
    void on(const LocalDigests& own, Outputs& out) {
        consistency_check.on(now, own, serving, out);
        failure_detector.probe_silent_voters(serving && !partitioned(), out);
    }

    [[gnu::cold]] void on(const TenantsApplied& tenants, Outputs& out);

    // --- roles ---
    [[nodiscard]] bool partitioned() const {
        return leader ? leader->learners().partitioned() : learner && learner->misses_leader();
    }
    /// The sender serves, and might lead next.
    [[nodiscard]] bool wants_standby(const ReportReceived& received) const {
        return round_trips.is_distant(received.from) && received.report.sender.epoch != 0 && serving &&
               members.joint().may_lead(received.from) && (leader || learner->leader() != received.from);
    }
    void save_member_support(Outputs& out) {
        if (!replica.disk().full())
            hard_state.save_member_support(consistency_check.peer_reports().member_support(), out);
    }
    void on_storage_progress(Outputs& out);
    void after_step(Outputs& out);
    [[gnu::cold]] void begin_role(ServerId winner, Outputs& out);
    [[gnu::cold]] void lead_alone_if_allowed(Outputs& out);
    void begin_serving(Outputs& out);
    void leave_if_removed(Outputs& out);
    [[gnu::cold]] void end_role(std::string reason, Outputs& out);
    [[nodiscard, gnu::cold]] std::string why_not_serving() const;

    // --- the election port ---
    /// True: the message does not count, because its sender or we went by outdated members.
    bool compare_members(const ElectionMessage& message, Outputs& out);
    void notify(ServerId server, Outputs& out) const;

    bool standalone;
    ConfigurationTracker members;
    HardStateTracker hard_state;
    Replica replica;
    Lag lag;
    RoundTrips round_trips{replica.options().self};
    UnreachableWinners unreachable;
    Evidence evidence{replica};
    Voter voter{replica, evidence, round_trips};
    FailureDetector failure_detector{replica, voter, unreachable};
    ConsistencyCheck consistency_check{replica};
    TenantGuard tenant_guard{replica};
    Succession succession{replica, hard_state, evidence};
    EarlyLearners early_learners{replica.options().init_timeout()};
    UnservedReport unserved;
    std::optional<Leader> leader;
    std::optional<Learner> learner;
    bool started = false;
    bool serving = false;
    bool lagging = false;
    bool listed = false;          // at the last tick in this role
    bool refusal_logged = false;  // of a standalone server
    Instant now{};
    Instant confirmed_at{};
    Epoch epoch_served = 0;
};

QuorumPeer::QuorumPeer(const Options& options, const Recovered& recovered)
    : impl_(std::make_unique<Impl>(options, recovered)) {
    ZABD_ASSERT(options.counter_max > 0);
}
QuorumPeer::~QuorumPeer() = default;

void QuorumPeer::step(Instant now, const Input& input, std::vector<Output>& out) {
    auto& self = *impl_;
    ZABD_ASSERT(now >= self.now);
    self.now = now;
    self.replica.advance_uptime(now);
    std::visit([&](const auto& event) { self.on(event, out); }, input);
    if (self.started) self.after_step(out);
    ZABD_ASSERT(self.replica.delivered() <= self.replica.committed());
    ZABD_ASSERT(self.replica.committed() <= self.replica.history().last());
    ZABD_ASSERT(self.replica.durable() <= self.replica.history().last());
    ZABD_ASSERT(!self.leader || !self.learner);
    ZABD_ASSERT(self.standalone || self.voter.has_role() == (self.leader || self.learner));
    ZABD_ASSERT(!self.voter.looking() || (!self.leader && !self.learner));
    ZABD_ASSERT(!self.serving || self.leader || self.learner);
}

// --- recovery --------------------------------------------------------------------------------------------------------

void QuorumPeer::Impl::on(const Logged& logged, Outputs& out) {
    ZABD_ASSERT(!started);
    replica.recover(logged);
    if (!standalone) return replica.trim();
    replica.commit(logged.zxid, out);
    replica.deliver(out);
}

void QuorumPeer::Impl::on(const Start& start, Outputs& out) {
    ZABD_ASSERT(!started);
    started = true;
    confirmed_at = now;
    if (members.joint().voters().size() > 1) hard_state.forget_unused_history(replica.log_state());
    consistency_check.start();
    succession.set_wall_clock(start.wall);
    evidence.start();
    succession.start(out);
    if (standalone) return;
    hard_state.save_members(out);
    voter.start(now);
}

// --- the disk --------------------------------------------------------------------------------------------------------

void QuorumPeer::Impl::on_storage_progress(Outputs& out) {
    if (leader) leader->on_storage_progress(now, out);
    if (learner) learner->on_storage_progress(now, out);
    replica.deliver(out);
}

void QuorumPeer::Impl::on(const LogDurable& durable, Outputs& out) {
    replica.on(durable);
    on_storage_progress(out);
}

void QuorumPeer::Impl::on(const LogTruncated& truncated, Outputs& out) {
    replica.on(truncated);
    on_storage_progress(out);
}

void QuorumPeer::Impl::on(const SnapshotInstalled& installed, Outputs& out) {
    replica.on(installed);
    on_storage_progress(out);
}

void QuorumPeer::Impl::on(const HardStateSaved& saved, Outputs& out) {
    replica.on(saved, out);
    on_storage_progress(out);
}

void QuorumPeer::Impl::on(const LogRead& read, Outputs& out) {
    if (replica.on(read, out)) {
        replica.deliver(out);
    } else if (leader) {
        leader->on(now, read, out);
    }
}

// --- links -----------------------------------------------------------------------------------------------------------

void QuorumPeer::Impl::on(const LinkOpened& opened, Outputs& out) {
    if (leader && !opened.dialled) return leader->on(now, opened);
    if (learner && opened.dialled) {
        if (learner->dialling()) unreachable.forget(learner->leader());
        return learner->on(now, opened, round_trips.is_distant(learner->leader()), out);
    }
    const auto& membership = members.joint();
    const auto servers = membership.voters().size() + membership.observers().size();
    if (opened.dialled || voter.abstains() || early_learners.size() >= 4 * servers) {
        out.emplace_back(CloseLink{opened.link, "this server does not lead"});
    } else {
        early_learners.add(now, opened);
    }
}

void QuorumPeer::Impl::on(const DialFailed& failed, Outputs&) {
    if (!learner) return;
    // ZooKeeper opens its quorum port only when it knows that it leads, so a refusal there means nothing.
    if (learner->dialling() && learner->promise().zabd_leader()) unreachable.add(now, learner->leader());
    learner->on(failed);
}

void QuorumPeer::Impl::on(const LinkClosed& closed, Outputs& out) {
    early_learners.on(closed);
    if (leader) leader->on(now, closed, out);
    if (learner) learner->on(closed);
}

void QuorumPeer::Impl::on(const LinkActive& active, Outputs&) {
    if (leader) leader->on(now, active);
    if (learner) learner->on(now, active);
}

void QuorumPeer::Impl::on(const LinkDrained& drained, Outputs& out) {
    if (leader) leader->on(now, drained, out);
}

void QuorumPeer::Impl::on(const Packet& packet, Outputs& out) {
    if (leader) return leader->on(now, packet, out);
    if (learner && packet.link == learner->link().id()) return learner->on(now, packet, out);
    // Others may hear before us that a reconfig makes us their leader.
    if (learner && members.joint().may_lead(learner->leader()))
        return early_learners.refuse(packet.link, learner->leader(), out);
    early_learners.on(packet, out);
}

void QuorumPeer::Impl::on(const HeartbeatReceived& received, Outputs& out) {
    if (leader) leader->on(now, received, out);
    if (learner) learner->on(now, received, out);
}

void QuorumPeer::Impl::on(const SnapshotOpened& opened, Outputs& out) {
    if (leader) leader->on(now, opened, out);
}

void QuorumPeer::Impl::on(const SnapshotStreamed& streamed, Outputs& out) {
    if (leader) leader->on(now, streamed, out);
}

void QuorumPeer::Impl::on(const SnapshotProgress& progress, Outputs& out) {
    if (learner) learner->on(now, progress, out);
}

void QuorumPeer::Impl::on(const Confirm& confirm, Outputs& out) {
    if (leader) leader->on(confirm, out);
}

void QuorumPeer::Impl::on(const StepDown& step_down, Outputs&) {
    if (leader && serving) leader->on(now, step_down);
}

void QuorumPeer::Impl::on(const RotateKey& rotate, Outputs& out) {
    if (leader && serving) leader->on(rotate, out);
}

// --- tenants ---------------------------------------------------------------------------------------------------------

void QuorumPeer::Impl::on(const TenantsApplied& tenants, Outputs& out) {
    if (!serving || (!tenants.any && tenants.applied < replica.last_tenant_added())) return;
    hard_state.set_has_tenants(tenants.any, out);
    if (tenants.any && learner && !learner->promise().leader_enforces_tenants())
        end_role("the leader " + server_name(learner->leader()) + " " + std::string(kRefusedForTenants), out);
}

std::string QuorumPeer::why_no_tenants(bool strict) const {
    const auto& self = *impl_;
    if (self.standalone) return {};
    const auto cannot = [](ServerId server) { return server_name(server) + " " + std::string(kCannotEnforceTenants); };
    std::set<ServerId> linked;  // their handshake is newer than any report
    if (self.learner && self.serving) {
        if (leader_ignores_tenants()) return cannot(self.learner->leader());
        linked.insert(self.learner->leader());
    } else if (self.leader) {
        for (const auto& [link, learner] : self.leader->learners()) {
            if (learner.phase() < LearnerHandler::Phase::kInfo) continue;
            if (!learner.info().enforces_tenants) return cannot(learner.server());
            linked.insert(learner.server());
        }
    }
    const auto& members = self.members.joint();
    for (const auto* servers : {&members.voters(), &members.observers()}) {
        for (const auto server : *servers) {
            if (linked.contains(server)) continue;
            if (self.tenant_guard.cannot_enforce(server)) return cannot(server);
            if (strict && !peer_reports().supports(server, Support::kTenants))
                return server_name(server) +
                       " has not announced that it enforces tenants. Start it with zabd 0.7 or later, or remove it";
        }
    }
    // A ZooKeeper server sends no report, so the last one under its id may be of a zabd server that it has replaced.
    if (hard_state().mixed())
        return "a ZooKeeper server has been a member, and cannot enforce tenants. Start all members with zabd 0.7 or "
               "later";
    return {};
}

bool QuorumPeer::leader_ignores_tenants() const {
    return impl_->learner && !impl_->learner->promise().leader_enforces_tenants();
}

bool QuorumPeer::refuses_for_tenants(ServerId server) const { return impl_->tenant_guard.refuses(server); }

bool QuorumPeer::refuses_for_replaced_data(ServerId server) const {
    const auto* learner = impl_->leader ? impl_->leader->learners().find(server) : nullptr;
    return learner != nullptr && learner->has_replaced_data();
}

// --- election --------------------------------------------------------------------------------------------------------

void QuorumPeer::Impl::on(const ElectionMessage& message, Outputs& out) {
    succession.on(message, out);
    if ((voter.looking() || voter.has_role()) && succession.answer_due(message))
        out.emplace_back(SendNotification{{message.from}, voter.election().notification(), message.unauthenticated});
    if (message.unauthenticated || !tenant_guard.admits(message, out)) return;
    failure_detector.note_activity(message.from);
    if (consistency_check.distrusts() || succession.stands_aside() || compare_members(message, out)) return;
    voter.on(now, message, out);
    failure_detector.on(now, message);
    if (message.notification.zabd && message.notification.zabd->asks) notify(message.from, out);
}

/// Every notification has its sender's committed members. A learner gets newer ones from its leader instead.
bool QuorumPeer::Impl::compare_members(const ElectionMessage& message, Outputs& out) {
    const auto& received = message.notification;
    members.note_file(message.from, received.config);
    if (!received.zabd || !received.zabd->established) members.note_own_file(message.from, received.config);
    if (members.fixed()) return false;
    members.note_own_line(received.config);
    if (voter.correction_due(now, received)) notify(message.from, out);
    if (replica.history().last() != Zxid{} && members.is_stale_sole_voter(received.config)) return true;
    const bool is_candidate = received.leader == static_cast<std::int64_t>(message.from);
    if (is_candidate && voter.looking() && members.supersedes(received.config)) return true;
    if (learner || (leader && leader->epoch().established())) return false;
    if (succession.may_have_replaced_members(received)) return false;
    auto newer = voter.newer_members(received);
    if (!newer) return false;
    ZABD_ASSERT(newer->version() > members.committed().version());
    if (leader) end_role(server_name(message.from) + " has a newer membership", out);
    voter.look_again(now);
    members.learn(std::move(*newer));
    hard_state.save_members(out);
    return true;
}

void QuorumPeer::Impl::notify(ServerId server, Outputs& out) const {
    voter.notify({server}, {.misses_leader = learner && learner->misses_leader()}, out);
}

void QuorumPeer::Impl::on(const ElectionLink& link, Outputs& out) {
    if (standalone) return;
    consistency_check.on(link);
    round_trips.on_link_changed(link.peer);
    failure_detector.on(link);
    voter.on(now, link, out);
    // A ZooKeeper server with quorum.auth.enableSasl sends nothing until it sees whether our first bytes begin SASL
    // authentication.
    if (link.up && serving && replica.hard_state().mixed()) notify(link.peer, out);
    if (learner && !link.up && link.peer == learner->leader()) learner->on_leader_lost();
}

// --- roles -----------------------------------------------------------------------------------------------------------

void QuorumPeer::Impl::on(const Tick& tick, Outputs& out) {
    succession.set_wall_clock(tick.wall);
    // A leader that applies slowly narrows the windows of all members, so only its log can fall behind.
    lag.measure(replica.uptime(),
                {.committed = learner ? learner->committed_known() : replica.committed(),
                 .finished = learner ? std::min(replica.durable(), replica.delivered()) : replica.durable(),
                 .stalled = replica.stalled()});
    lagging = lag.current() > replica.options().serving_lag_max() || (lagging && !serving);
    if (leader) leader->tick(now, lag, out);
    if (learner) learner->tick(now, serving, out);
    voter.tick(now, out);
    unreachable.tick(now);
    if (voter.designation_expires(now) && leader && leader->epoch().number() == 0)
        end_role("no quorum follows this server, which was designated as leader", out);
    if (serving && members.file_is_due() &&
        leader->learners().why_cannot_reconfigure(now, members.committed().membership).empty())
        end_role("a quorum has the new server lines, which the next epoch brings into force", out);
    if (learner && serving) leave_if_removed(out);
    if (leader || learner) {
        auto why = leader ? failure_detector.check(now, *leader, out) : failure_detector.check(now, *learner, out);
        if (why) end_role(std::move(*why), out);
    }
    if (voter.abstain_if_late(now, out)) early_learners.refuse(out);
    if (unserved.due(now, serving)) out.emplace_back(Unserved{why_not_serving()});
    early_learners.tick(now, out);
}

/// The leader would drop us a moment later. Until then, our clients' writes would get no answer.
void QuorumPeer::Impl::leave_if_removed(Outputs& out) {
    if (replica.delivered() < members.committed().version()) return;
    if (std::exchange(listed, replica.is_member()) && !listed)
        end_role("this server was removed from the members", out);
}

std::string QuorumPeer::Impl::why_not_serving() const {
    ZABD_ASSERT(!serving);
    if (succession.stands_aside()) return succession.why_aside();
    if (standalone) return leader ? leader->why_not_serving() : evidence.why_not_alone();
    if (const auto omitting = voter.election().omitted_by(); omitting && !leader)
        return server_name(*omitting) +
               " leads an ensemble that does not list this server, so it gets no data. Add it with zabctl members "
               "add, or to the members' server lines. If it was removed, stop it.";
    auto why = leader ? leader->why_not_serving() : learner ? learner->why_not_serving() : voter.why_no_leader(now);
    if (leader) why += voter.election().why_not_followed();
    why += tenant_guard.why_blocked();
    for (const auto& list : members.lists().all())
        if (!list.membership.has_quorums_of(members.committed().membership))
            why += " The server lines here differ from the stored ones, so a leader also needs a quorum of " +
                   voters_text(list.membership) +
                   ". Correct this file, or give its lines to such a quorum. If that quorum is gone for good, use "
                   "zabd recover.";
    return why;
}

/// Changes of role that an input has brought about.
void QuorumPeer::Impl::after_step(Outputs& out) {
    if (voter.update_members()) failure_detector.update_members();
    if (leader && leader->failure()) end_role(*leader->failure(), out);
    if (learner && learner->failure()) end_role(*learner->failure(), out);
    if (!serving && (leader || learner) && voter.election().superseded())
        end_role("a quorum follows another server", out);
    const bool may_serve = (leader && leader->epoch().may_serve()) || (learner && learner->may_serve());
    succession.weigh_evidence(serving || may_serve, out);
    if (succession.stands_aside() || (consistency_check.distrusts() && !serving)) {
        if (leader || learner)
            end_role(consistency_check.distrusts() ? "this server distrusts its data" : "another history serves", out);
        voter.withdraw(out);
        return early_learners.refuse(out);
    }
    if (!leader && !learner) {
        if (standalone) {
            lead_alone_if_allowed(out);
        } else if (const auto winner = voter.elect(now, out)) {
            begin_role(*winner, out);
        }
    }
    if (!serving && (may_serve || (leader && leader->epoch().may_serve()))) begin_serving(out);
    if (!serving) return;
    if ((leader || learner->promise().has_leaders_key()) && hard_state.assign_history_id(replica.log_state(), out))
        voter.announce_identity();
    if (partitioned()) return;  // heartbeats may still come on the election link, but no write would get through
    confirmed_at = std::max(confirmed_at, standalone ? now
                                          : leader   ? leader->learners().confirmed_at()
                                                     : learner->link().confirmed_at(now));
    ZABD_ASSERT(confirmed_at <= now);
}

void QuorumPeer::Impl::lead_alone_if_allowed(Outputs& out) {
    ZABD_ASSERT(!leader);
    if (const auto why = evidence.why_not_alone(); !why.empty()) {
        if (!evidence.awaits_archive() && !std::exchange(refusal_logged, true)) out.emplace_back(Alarm{why});
        return;
    }
    if (!replica.hard_state().has_history && !is_founder(replica.hard_state())) succession.note_founding();
    hard_state.begin_standalone(succession.begin_leading(out), out);  // while it knows its former members
    hard_state.save_members(out);
    leader.emplace(replica, hard_state, members, round_trips, unreachable, true, now);
    leader->begin(now, out);
}

void QuorumPeer::Impl::begin_role(ServerId winner, Outputs& out) {
    ZABD_ASSERT(!leader);
    ZABD_ASSERT(!learner);
    ZABD_ASSERT(!consistency_check.distrusts());
    // A lost disk may have held a promise that established an epoch, even if nothing was ever logged in that epoch.
    hard_state.note_epoch(voter.election().epoch_reported());
    failure_detector.begin(now, winner);
    if (voter.election().forms_new()) succession.note_founding();
    if (winner == replica.options().self) {
        hard_state.note_epoch(succession.begin_leading(out));
        leader.emplace(replica, hard_state, members, round_trips, unreachable, false, now);
        leader->begin(now, out);
        for (const auto& [link, waiting] : early_learners.take()) {
            leader->on(now, waiting.opened);
            if (waiting.first_packet) leader->on(now, *waiting.first_packet, out);
        }
    } else {
        early_learners.refuse(out);
        const Promise::Conditions conditions{
            .no_history = replica.proves_nothing(),
            .forms_new = voter.election().forms_new(),
            .zabd_leader = failure_detector.is_zabd(winner),
            .newer_leader = voter.election().notification().epoch > replica.epoch_in_votes()};
        learner.emplace(replica, hard_state, members, lag, winner, conditions, now);
        learner->begin(out);
    }
}

void QuorumPeer::Impl::begin_serving(Outputs& out) {
    ZABD_ASSERT(!serving);
    serving = true;
    listed = replica.is_member();
    succession.begin_serving();
    evidence.begin_serving();
    replica.deliver_early(learner.has_value());
    RoleChanged changed{.serving = true, .leader = replica.options().self};
    if (leader) {
        changed.role = Role::kLeading;
        changed.epoch = leader->epoch().number();
    } else {
        changed.role = learner->role();
        changed.leader = learner->leader();
        changed.epoch = learner->promise().epoch();
        changed.link = learner->link().id();
    }
    // We serve the history of the newest epoch that we have promised to follow in.
    ZABD_ASSERT(standalone || changed.epoch == replica.hard_state().current_epoch);
    ZABD_ASSERT(standalone || changed.epoch == replica.hard_state().accepted_epoch);
    ZABD_ASSERT(standalone || changed.epoch >= replica.history().last().epoch());
    if (epoch_served != 0 && epoch_served < changed.epoch) changed.confirmed_before = confirmed_at;
    epoch_served = changed.epoch;
    hard_state.confirm_history(out);
    save_member_support(out);
    voter.serve(changed.epoch);
    out.emplace_back(std::move(changed));
}

void QuorumPeer::Impl::end_role(std::string reason, Outputs& out) {
    ZABD_ASSERT(leader || learner);
    if (leader) {
        leader->end(out);
        members.end_leadership();
        if (!leader->epoch().established()) voter.note_failed_candidacy(now);
        voter.end_role(now, {.successor = leader->successor(), .designated = leader->epoch().designated()});
    } else {
        learner->end(out);
        voter.end_role(now, {.designated = learner->receiver().designated()});
    }
    leader.reset();
    learner.reset();
    serving = false;
    replica.deliver_early(false);
    out.emplace_back(RoleChanged{.role = Role::kLooking, .reason = std::move(reason)});
}

// --- status ----------------------------------------------------------------------------------------------------------

bool QuorumPeer::accepts() const { return impl_->serving && impl_->leader && impl_->leader->accepts(); }
Zxid QuorumPeer::next_zxid() const { return impl_->leader->next_zxid(); }

Role QuorumPeer::role() const {
    if (impl_->leader) return Role::kLeading;
    if (!impl_->learner) return Role::kLooking;
    return impl_->learner->role();
}

bool QuorumPeer::hears_quorum() const {
    return impl_->leader && impl_->leader->learners().hears_quorum(impl_->now, impl_->replica.options().tick);
}

std::string QuorumPeer::why_not_serving() const { return impl_->serving ? "" : impl_->why_not_serving(); }
bool QuorumPeer::awaits_election() const {
    return role() == Role::kLooking && !stands_aside() && !impl_->standalone && !impl_->voter.election().omitted_by();
}
bool QuorumPeer::stands_aside() const { return impl_->succession.stands_aside(); }
bool QuorumPeer::disk_full() const { return impl_->replica.disk().full(); }
bool QuorumPeer::withholds_data() const {
    const auto& self = *impl_;
    if (self.serving) return false;
    const auto& election = self.voter.election();
    return self.standalone || self.replica.proves_nothing() || stands_aside() || self.evidence.awaits_archive() ||
           !self.replica.is_member() || election.omitted_by() || election.peer_timelines().foreign_server_serves() ||
           self.evidence.ends().contradict(self.replica.identity().branch);
}

bool QuorumPeer::partitioned() const { return impl_->partitioned(); }
std::optional<ServerId> QuorumPeer::serves_replaced_history() const { return impl_->succession.rival(); }
std::set<ServerId> QuorumPeer::unheard() const { return impl_->failure_detector.unheard(); }
bool QuorumPeer::could_not_lead(ServerId server) const { return impl_->unreachable.contains(server); }

Instant QuorumPeer::uptime() const { return impl_->replica.uptime(); }
bool QuorumPeer::lagging() const { return impl_->lagging; }
const Lag& QuorumPeer::lag() const { return impl_->lag; }
bool QuorumPeer::reports_touches() const { return impl_->learner && impl_->learner->link().sends_heartbeats(); }
bool QuorumPeer::serving() const { return impl_->serving; }
Instant QuorumPeer::confirmed_at() const { return impl_->confirmed_at; }
const wire::RecordedEpochs& QuorumPeer::recorded() const { return impl_->hard_state.recorded(); }

std::optional<ServerId> QuorumPeer::leader() const {
    if (impl_->leader) return impl_->replica.options().self;
    return impl_->learner ? std::optional(impl_->learner->leader()) : std::nullopt;
}

const ConfigurationTracker& QuorumPeer::members() const { return impl_->members; }
const PeerReports& QuorumPeer::peer_reports() const { return impl_->consistency_check.peer_reports(); }
const RoundTrips& QuorumPeer::round_trips() const { return impl_->round_trips; }
std::string QuorumPeer::why_cannot_reconfigure(const Membership& next) const {
    return impl_->leader->learners().why_cannot_reconfigure(impl_->now, next);
}
std::optional<ServerId> QuorumPeer::learner_with_fixed_members() const {
    return impl_->leader->learners().learner_with_fixed_members();
}

const HardState& QuorumPeer::hard_state() const { return impl_->replica.hard_state(); }
const History& QuorumPeer::history() const { return impl_->replica.history(); }
Zxid QuorumPeer::zxid_proposed() const { return impl_->replica.history().last(); }
Zxid QuorumPeer::zxid_durable() const { return impl_->replica.durable(); }
Zxid QuorumPeer::zxid_committed() const { return impl_->replica.committed(); }
std::size_t QuorumPeer::in_flight() const { return impl_->replica.in_flight(); }
std::size_t QuorumPeer::synced_voters() const { return impl_->leader ? impl_->leader->learners().synced(false) : 0; }
std::size_t QuorumPeer::synced_observers() const { return impl_->leader ? impl_->leader->learners().synced(true) : 0; }

std::vector<LearnerStatus> QuorumPeer::learners() const {
    return impl_->leader ? impl_->leader->learners().statuses() : std::vector<LearnerStatus>{};
}

std::string QuorumPeer::why_cannot_rotate_key() const {
    return impl_->serving && impl_->leader ? impl_->leader->learners().why_cannot_rotate_key()
                                           : "this server is not the leader";
}
bool QuorumPeer::can_step_down() const { return impl_->serving && impl_->leader && impl_->leader->can_step_down(); }

Zxid QuorumPeer::log_needed() const { return impl_->leader ? impl_->leader->learners().log_needed() : kZxidUnknown; }

}  // namespace zabd::zab
