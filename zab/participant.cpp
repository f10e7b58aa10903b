#include "zab/participant.hpp"

#include "base/assert.hpp"
#include "wire/ensemble_key.hpp"
#include "zab/election/attempts.hpp"
#include "zab/election/backing.hpp"
#include "zab/election/election.hpp"
#include "zab/election/missed_leader.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/leader/leader.hpp"
#include "zab/learner/learner.hpp"
#include "zab/learner/promise.hpp"
#include "zab/replica.hpp"
#include "zab/self_check.hpp"
#include "zab/unserved_report.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace zabd::zab {

namespace {

/// How long our disk may keep us from an election before we tell the others.
constexpr Millis kVotePatience{100};
/// How long a designated leader waits for its disk and for a quorum, before an election decides.
constexpr Millis kDesignatedPatience{2000};
constexpr Millis kTellPause{100};   // between two answers to servers that know older members
constexpr Millis kCallPause{1000};  // between two calls of a leader to absent members

/// A server without learners needs no records in memory for them.
Options without_window(Options options) {
    options.window_bytes_max = 0;
    return options;
}

}  // namespace

const char* const kTooOld =
    "runs ZooKeeper 3.4 or older, which cannot share an ensemble with zabd. Upgrade it to 3.5 or later first";

struct Participant::Impl {
    Impl(const Options& options, const Recovered& recovered)
        : alone(options.alone()),
          replica(alone ? without_window(options) : options, recovered),
          election(options.self, options.membership, options.config_text, options.may_form_ensemble),
          missed_leader(options.self, options.membership),
          backing(options.election_patience()) {}

    // --- inputs ---
    void on(const Logged& logged, Outputs& out);
    void on(const Inherited& inherited, Outputs&) { replica.set_recorded(inherited.recorded); }
    void on(const Start&, Outputs& out);
    void on(const Tick&, Outputs& out);
    void on(const Submit& submit, Outputs& out) { leader->on(now, submit, out); }
    void on(const Confirm& confirm, Outputs& out);
    void on(const StepDown& step_down, Outputs& out);
    void on(const RenewKey& renew, Outputs& out);
    void on(const LogDurable& durable, Outputs& out);
    void on(const LogTruncated&, Outputs& out);
    void on(const LogReportsDelayed&, Outputs&) { replica.disk().note_progress(now); }
    void on(const LogShort& log, Outputs&) { replica.disk().on(log); }
    void on(const HoldDeliveries& hold, Outputs& out) { replica.on(hold), on_disk(out); }
    void on(const DiskFull& disk, Outputs&) { replica.disk().on(disk); }
    void on(const LogBegins& begins, Outputs&) { replica.on(begins); }
    void on(const LogRead& read, Outputs& out);
    void on(const HardStateSaved&, Outputs& out);
    void on(const LinkOpened& opened, Outputs& out);
    void on(const DialFailed& failed, Outputs& out);
    void on(const LinkClosed& closed, Outputs& out);
    void on(const LinkActive& active, Outputs& out);
    void on(const LinkCongested& congested, Outputs& out);
    void on(const Packet& packet, Outputs& out);
    void on(const SnapshotOpened& opened, Outputs& out);
    void on(const SnapshotStreamed& streamed, Outputs& out);
    void on(const SnapshotProgress& progress, Outputs& out);
    void on(const SnapshotInstalled& installed, Outputs& out);
    void on(const ElectionMessage& message, Outputs& out);
    void on(const ElectionLink& link, Outputs& out);
    void on(const ReportReceived& received, Outputs& out) { self_check.on(received, out); }
    void on(const OwnData& own, Outputs& out) { self_check.on(now, own, serving, out); }

    // --- roles ---
    void on_disk(Outputs& out);
    void after_step(Outputs& out);
    void withdraw(Outputs& out);
    void begin_election(Outputs& out);
    void begin_role(ServerId winner, Outputs& out);
    void begin_serving(Outputs& out);
    void confirm_history(Outputs& out);
    void end_role(std::string reason, Outputs& out);
    void check_leader(Outputs& out);
    void check_backing(Outputs& out);
    void check_whether_we_can_vote(Outputs& out);
    [[nodiscard]] wire::Notification state_told(bool asks) const;
    [[nodiscard]] std::string why_not_serving() const;
    /// Our disk may have lost transactions that we acknowledged, or holds a fuzzy snapshot without the records that
    /// make it consistent.
    [[nodiscard]] bool no_history() const {
        const auto& state = replica.hard_state();
        return (!state.has_history && !founder(state)) || unfinished();
    }
    [[nodiscard]] bool unfinished() const { return replica.history().last() < replica.hard_state().fuzzy_until; }
    /// Nothing on our disk says that there has ever been an ensemble.
    [[nodiscard]] bool disk_is_new() const {
        return replica.hard_state().accepted_epoch == 0 && replica.history().last() == Zxid{};
    }

    // --- the members ---
    void follow_members();
    /// True: the message does not count, because its sender or we went by outdated members.
    bool compare_members(const ElectionMessage& message, Outputs& out);
    void call_absent_members(Outputs& out);

    // --- learners that connect while we look for a leader ---
    void refuse_early_learners(Outputs& out);

    bool alone;
    Replica replica;
    Election election;
    bool started = false;
    bool looking = false;   // an election is in progress
    bool abstains = false;  // our disk keeps us from one, and we have said so
    bool serving = false;
    std::optional<Leader> leader;
    std::optional<Learner> learner;
    std::optional<ServerId> successor;   // chosen when we stepped down; we vote for it in the next election
    std::optional<ServerId> designated;  // by a leader that a change has removed: it leads next, without an election
    std::optional<Instant> designated_until;
    std::optional<Zxid> members_version;  // that the election has
    Instant tell_at{};
    Instant call_at{};
    MissedLeader missed_leader;
    Backing backing;
    Attempts attempts;
    SelfCheck self_check{replica};
    UnservedReport unserved;

    /// The other voters may have elected us before we know it. Their links wait until our election is decided.
    struct EarlyLearner {
        Instant since;
        std::optional<wire::QuorumPacket> first_packet;
        bool exposed = false;
    };
    std::map<LinkId, EarlyLearner> early_learners;

    Instant now{};
    std::optional<Instant> look_again_at;  // when to begin the next election
    Instant confirmed_at{};
};

Participant::Participant(const Options& options, const Recovered& recovered)
    : impl_(std::make_unique<Impl>(options, recovered)) {
    ZABD_ASSERT(options.counter_max > 0);
}
Participant::~Participant() = default;

void Participant::step(Instant now, const Input& input, std::vector<Output>& out) {
    auto& self = *impl_;
    ZABD_ASSERT(now >= self.now);
    self.now = now;
    self.replica.live_until(now);
    std::visit([&](const auto& event) { self.on(event, out); }, input);
    if (self.started) self.after_step(out);
    ZABD_ASSERT(self.replica.delivered() <= self.replica.committed());
    ZABD_ASSERT(self.replica.committed() <= self.replica.history().last());
    ZABD_ASSERT(self.replica.durable() <= self.replica.history().last());
    ZABD_ASSERT(self.replica.hard_state().current_epoch <= self.replica.hard_state().accepted_epoch);
    ZABD_ASSERT(!self.leader || !self.learner);
    ZABD_ASSERT(!self.looking || (!self.leader && !self.learner));
    ZABD_ASSERT(!self.serving || self.leader || self.learner);
}

// --- recovery --------------------------------------------------------------------------------------------------------

void Participant::Impl::on(const Logged& logged, Outputs& out) {
    ZABD_ASSERT(!started);
    replica.recover(logged);
    if (!alone) return replica.trim();
    replica.commit(logged.zxid, out);
    replica.deliver(out);
}

void Participant::Impl::on(const Start&, Outputs& out) {
    ZABD_ASSERT(!started);
    started = true;
    confirmed_at = now;
    self_check.start();
    replica.save_members(out);
    if (!alone) {
        look_again_at = now;
        return;
    }
    leader.emplace(replica, true, now);
    leader->begin(now, out);
    if (replica.hard_state().has_history) return;
    auto state = replica.hard_state();
    state.has_history = true;
    wire::mark_as_new(state.secret);
    replica.save(state, out);
}

// --- the disk --------------------------------------------------------------------------------------------------------

void Participant::Impl::on_disk(Outputs& out) {
    if (leader) leader->on_disk(now, out);
    if (learner) learner->on_disk(now, out);
    replica.deliver(out);
}

void Participant::Impl::on(const LogDurable& durable, Outputs& out) {
    replica.on(now, durable);
    on_disk(out);
}

void Participant::Impl::on(const LogTruncated&, Outputs& out) {
    replica.disk().finish_rewrite(now);
    on_disk(out);
}

void Participant::Impl::on(const SnapshotInstalled& installed, Outputs& out) {
    replica.on(now, installed);
    on_disk(out);
}

void Participant::Impl::on(const HardStateSaved&, Outputs& out) {
    replica.disk().finish_save(now);
    on_disk(out);
}

void Participant::Impl::on(const LogRead& read, Outputs& out) {
    if (replica.on(read, out)) {
        replica.deliver(out);
    } else if (leader) {
        leader->on(now, read, out);
    }
}

// --- links -----------------------------------------------------------------------------------------------------------

void Participant::Impl::on(const LinkOpened& opened, Outputs& out) {
    if (leader && !opened.dialled) return leader->on(now, opened);
    // Others may hear before us that a change makes us their leader.
    const auto& membership = replica.members().joint();
    if (learner && (opened.dialled || membership.may_lead(learner->leader()))) return learner->on(now, opened, out);
    const auto members = membership.voters().size() + membership.observers().size();
    if (opened.dialled || abstains || early_learners.size() >= 4 * members) {
        out.emplace_back(CloseLink{opened.link, "this server does not lead"});
    } else {
        early_learners.emplace(opened.link, EarlyLearner{now, std::nullopt, opened.exposed});
    }
}

void Participant::Impl::on(const DialFailed& failed, Outputs&) {
    if (learner) learner->on(failed);
}

void Participant::Impl::on(const LinkClosed& closed, Outputs& out) {
    early_learners.erase(closed.link);
    if (leader) leader->on(now, closed, out);
    if (learner) learner->on(closed);
}

void Participant::Impl::on(const LinkActive& active, Outputs&) {
    if (leader) leader->on(now, active);
    if (learner) learner->on(now, active);
}

void Participant::Impl::on(const LinkCongested& congested, Outputs& out) {
    if (leader) leader->on(now, congested, out);
}

void Participant::Impl::on(const Packet& packet, Outputs& out) {
    if (leader) return leader->on(now, packet, out);
    if (learner && packet.link == learner->link()) return learner->on(now, packet, out);
    const auto waiting = early_learners.find(packet.link);
    if (waiting == early_learners.end()) return;
    if (!waiting->second.first_packet) {
        waiting->second.first_packet = packet.packet;
        return;
    }
    early_learners.erase(waiting);
    out.emplace_back(CloseLink{packet.link, "a learner sent a second packet before LEADERINFO"});
}

void Participant::Impl::refuse_early_learners(Outputs& out) {
    for (const auto& [link, waiting] : early_learners) out.emplace_back(CloseLink{link, "this server does not lead"});
    early_learners.clear();
}

void Participant::Impl::on(const SnapshotOpened& opened, Outputs& out) {
    if (leader) leader->on(now, opened, out);
}

void Participant::Impl::on(const SnapshotStreamed& streamed, Outputs& out) {
    if (leader) leader->on(now, streamed, out);
}

void Participant::Impl::on(const SnapshotProgress& progress, Outputs& out) {
    if (learner) learner->on(now, progress, out);
}

void Participant::Impl::on(const Confirm& confirm, Outputs& out) {
    if (leader) leader->on(confirm, out);
}

void Participant::Impl::on(const StepDown& step_down, Outputs&) {
    if (leader && serving) leader->on(now, step_down);
}

void Participant::Impl::on(const RenewKey& renew, Outputs& out) {
    if (leader && serving) leader->on(renew, out);
}

// --- election --------------------------------------------------------------------------------------------------------

void Participant::Impl::on(const ElectionMessage& message, Outputs& out) {
    if (self_check.distrusts() || compare_members(message, out)) return;
    election.on(now, message, out);
    missed_leader.on(now, message);
    backing.on(replica.lived(), message);
    if (message.notification.zabd && message.notification.zabd->asks)
        out.emplace_back(SendNotification{{message.from}, state_told(false)});
}

wire::Notification Participant::Impl::state_told(bool asks) const {
    auto state = election.notification();
    state.zabd->misses_leader = learner && learner->misses_leader();
    state.zabd->asks = asks;
    return state;
}

/// Asks the others about a silent leader, and leaves it if a quorum misses it.
void Participant::Impl::check_leader(Outputs& out) {
    if (!learner || !learner->misses_leader()) return;
    const auto silent = learner->leader();
    if (missed_leader.by_quorum(now, silent)) {
        election.on(now, ElectionLink{silent, false}, out);  // nobody should wait for its vote
        return learner->leave_silent_leader();
    }
    if (!missed_leader.asks(now)) return;
    out.emplace_back(SendNotification{election.other_voters(), state_told(true)});
}

/// Between the end of our election and the connections that it should lead to.
void Participant::Impl::check_backing(Outputs& out) {
    const bool waits = leader ? !leader->epoch().established() : learner && learner->dialling();
    if (!waits || replica.options().election_patience() == Millis(0)) return;
    const auto lived = replica.lived();
    const auto& membership = replica.members().joint();
    if (backing.asks(lived)) {
        auto asked = leader ? leader->learners().absent() : std::vector{learner->leader()};
        std::erase_if(asked, [&](ServerId server) { return !membership.votes(server); });
        if (!asked.empty()) out.emplace_back(SendNotification{std::move(asked), state_told(true)});
    }
    if (!backing.due(lived)) return;
    auto backers = backing.backers(lived);
    if (leader) {
        backers.merge(leader->learners().voters_connected(now));
        if (!membership.has_quorum(backers)) end_role("this server was elected, but no quorum follows it", out);
    } else if (!backers.contains(learner->leader()) && backing.is_zabd(learner->leader())) {
        end_role(server_name(learner->leader()) + " was elected, but does not say that it leads", out);
    }
}

/// If our disk does not finish what was written in our last role, other voters and learners must not wait for us.
void Participant::Impl::check_whether_we_can_vote(Outputs& out) {
    if (leader || learner || looking || abstains || !look_again_at || now < *look_again_at + kVotePatience) return;
    if (designated) return;
    abstains = true;
    election.abstain(out);
    refuse_early_learners(out);
}

void Participant::Impl::on(const ElectionLink& link, Outputs& out) {
    if (alone) return;
    self_check.on(link);
    election.on(now, link, out);
    // A ZooKeeper server with quorum.auth.enableSasl says nothing until it sees whether our first bytes are a login.
    if (link.up && serving && replica.hard_state().mixed())
        out.emplace_back(SendNotification{{link.peer}, state_told(false)});
    if (learner && !link.up && link.peer == learner->leader()) learner->on_leader_lost();
}

void Participant::Impl::on(const Tick&, Outputs& out) {
    if (leader) leader->tick(now, out);
    if (learner) learner->tick(now, out);
    if (looking) election.tick(now, out);
    if (designated_until && now >= *designated_until) {
        designated_until.reset();
        designated.reset();
        if (leader && leader->epoch().number() == 0)
            end_role("no quorum follows this server, which was named to lead", out);
    }
    call_absent_members(out);
    check_leader(out);
    check_backing(out);
    check_whether_we_can_vote(out);
    if (!alone && unserved.due(now, serving)) out.emplace_back(Unserved{why_not_serving()});
    std::erase_if(early_learners, [&](const auto& entry) {
        const bool late = now - entry.second.since > replica.ticks(replica.options().init_limit);
        if (late) out.emplace_back(CloseLink{entry.first, "no leader was elected within initLimit"});
        return late;
    });
}

std::string Participant::Impl::why_not_serving() const {
    ZABD_ASSERT(!serving);
    if (leader) return leader->why_not_serving(now);
    if (learner) return learner->why_not_serving(now);
    if (!looking && !replica.settled())
        return "no leader yet: our disk has not finished a write for " + seconds_text(replica.stalled(now)) +
               ", and until then this server cannot vote.";
    return election.why_no_leader(now);
}

/// Changes of role that an input has brought about.
void Participant::Impl::after_step(Outputs& out) {
    follow_members();
    if (leader && leader->failure()) end_role(*leader->failure(), out);
    if (learner && learner->failure()) end_role(*learner->failure(), out);
    if (!serving && (leader || learner) && election.superseded()) end_role("a quorum follows another server", out);
    if (self_check.distrusts() && !serving) return withdraw(out);
    if (!leader && !learner && !looking) begin_election(out);
    if (looking) {
        if (const auto winner = election.winner()) begin_role(*winner, out);
    }
    if (!serving && ((leader && leader->epoch().may_serve()) || (learner && learner->may_serve()))) begin_serving(out);
    if (serving && (leader || learner->has_leaders_key()) && replica.name_history(out))
        election.established(replica.hard_state().current_epoch, replica.identity());
    if (serving)
        confirmed_at = std::max(confirmed_at, alone    ? now
                                              : leader ? leader->learners().confirmed_at()
                                                       : learner->confirmed_at(now));
}

void Participant::Impl::withdraw(Outputs& out) {
    if (leader || learner) end_role("this server distrusts its data", out);
    if (std::exchange(looking, false)) election.leave();
    if (!std::exchange(abstains, true)) election.abstain(out);
    refuse_early_learners(out);
}

/// A vote promises a history that survives a power cut, so we vote only when no write to the disk is pending. A server
/// whose disk is stalled does not take part (hazard Z-48).
void Participant::Impl::begin_election(Outputs& out) {
    if (now < look_again_at.value_or(now) || !replica.settled()) return;
    looking = true;
    abstains = false;
    std::optional<Zxid> zxid;
    if (!no_history()) zxid = replica.history().last();
    election.begin(
        now,
        {.zxid = zxid,
         // An unfinished snapshot replaced a history that its sender still has, so nothing is lost: report no epoch.
         .current_epoch = unfinished() ? 0 : replica.hard_state().current_epoch,
         .successor = std::exchange(successor, std::nullopt),
         .disk_is_new = disk_is_new(),
         .identity = replica.identity(),
         .disk_full = replica.disk().full(),
         .priority = replica.options().priority,
         .designated = std::exchange(designated, std::nullopt)},
        out);
}

void Participant::Impl::begin_role(ServerId winner, Outputs& out) {
    looking = false;
    attempts.begin(now);
    backing.begin(replica.lived(), winner, election.notification().round);
    // A lost disk may have held a promise that established an epoch, even if nothing was ever logged in that epoch.
    replica.note_epoch(election.epoch_reported());
    if (winner == replica.options().self) {
        call_at = now;
        leader.emplace(replica, false, now);
        leader->begin(now, out);
        for (auto& [link, waiting] : std::exchange(early_learners, {})) {
            leader->on(now, LinkOpened{link, false, waiting.exposed});
            if (waiting.first_packet) leader->on(now, Packet{link, std::move(*waiting.first_packet)}, out);
        }
    } else {
        refuse_early_learners(out);
        learner.emplace(replica, winner, Promise::Standing{no_history(), election.forms_new(), backing.is_zabd(winner)},
                        now);
        learner->begin(out);
    }
}

void Participant::Impl::begin_serving(Outputs& out) {
    serving = true;
    RoleChanged changed{.serving = true, .leader = replica.options().self};
    if (leader) {
        changed.role = Role::kLeading;
        changed.epoch = leader->epoch().number();
    } else {
        changed.role = learner->role();
        changed.leader = learner->leader();
        changed.epoch = learner->epoch();
        changed.link = learner->link();
    }
    attempts.serves(changed.epoch);
    confirm_history(out);
    election.established(changed.epoch, replica.identity());
    out.emplace_back(std::move(changed));
}

void Participant::Impl::confirm_history(Outputs& out) {
    auto state = replica.hard_state();
    if (!std::exchange(state.provisional, false)) return;
    replica.save(state, out);
}

void Participant::Impl::end_role(std::string reason, Outputs& out) {
    if (leader) {
        leader->end(out);
        successor = leader->successor();
    }
    if (learner) learner->end(out);
    designated = leader ? leader->epoch().designated() : learner->designated();
    designated_until = designated ? std::optional(now + kDesignatedPatience) : std::nullopt;
    leader.reset();
    learner.reset();
    election.leave();
    serving = false;
    look_again_at = attempts.end(now);
    out.emplace_back(RoleChanged{.role = Role::kLooking, .reason = std::move(reason)});
}

// --- the members -----------------------------------------------------------------------------------------------------

void Participant::Impl::follow_members() {
    const auto& members = replica.members().committed();
    if (replica.members().fixed() || std::exchange(members_version, members.version()) == members.version()) return;
    election.set_members(members);
    missed_leader = MissedLeader(replica.options().self, members.membership);
}

/// Every notification has its sender's committed members. A learner gets newer ones from its leader instead.
bool Participant::Impl::compare_members(const ElectionMessage& message, Outputs& out) {
    if (replica.members().fixed()) return false;
    const auto& said = message.notification;
    replica.members().note_own_line(said.config);
    const auto theirs = wire::version_in(said.config);
    const auto ours = replica.members().committed().version();
    if (theirs < ours && now >= tell_at && (looking || leader || learner)) {
        tell_at = now + kTellPause;
        out.emplace_back(SendNotification{{message.from}, state_told(false)});
    }
    if (said.leader == static_cast<std::int64_t>(message.from) && looking && replica.members().outdate(said.config))
        return true;
    if (theirs <= ours || learner || (leader && leader->epoch().established())) return false;
    if (replica.history().last() != Zxid{} &&
        kinship(replica.identity(), replica.hard_state().current_epoch, said) != Kinship::kSame)
        return false;
    auto members = Configuration::parse(said.config);
    if (!members || members->version() != theirs) return false;
    if (leader) end_role(server_name(message.from) + " knows newer members", out);
    if (std::exchange(looking, false)) election.leave();
    look_again_at = now;
    replica.members().learn(std::move(*members));
    replica.save_members(out);
    return true;
}

/// A member that was away may know none of the others any more.
void Participant::Impl::call_absent_members(Outputs& out) {
    if (!leader || replica.members().fixed() || now < call_at) return;
    call_at = now + std::min(kCallPause, replica.ticks(1));
    if (auto absent = leader->learners().absent(); !absent.empty())
        out.emplace_back(SendNotification{std::move(absent), state_told(false)});
}

// --- status ----------------------------------------------------------------------------------------------------------

bool Participant::accepts() const { return impl_->serving && impl_->leader && impl_->leader->accepts(); }
Zxid Participant::next_zxid() const { return impl_->leader->next_zxid(); }

Role Participant::role() const {
    if (impl_->leader) return Role::kLeading;
    if (!impl_->learner) return Role::kLooking;
    return impl_->learner->role();
}

bool Participant::hears_quorum() const {
    return impl_->leader && impl_->leader->learners().hears_quorum(impl_->now, impl_->replica.options().tick);
}

bool Participant::serving() const { return impl_->serving; }
Instant Participant::confirmed_at() const { return impl_->confirmed_at; }
const wire::RecordedEpochs& Participant::recorded() const { return impl_->replica.recorded(); }

std::optional<ServerId> Participant::leader() const {
    if (impl_->leader) return impl_->replica.options().self;
    return impl_->learner ? std::optional(impl_->learner->leader()) : std::nullopt;
}

const Members& Participant::members() const { return impl_->replica.members(); }
const MemberReview& Participant::review() const { return impl_->self_check.review(); }
std::string Participant::why_unable(const Membership& next) const {
    return impl_->leader->learners().why_unable(impl_->now, next);
}
std::optional<ServerId> Participant::learner_with_fixed_members() const {
    return impl_->leader->learners().learner_with_fixed_members();
}

const HardState& Participant::hard_state() const { return impl_->replica.hard_state(); }
Zxid Participant::zxid_proposed() const { return impl_->replica.history().last(); }
Zxid Participant::zxid_durable() const { return impl_->replica.durable(); }
Zxid Participant::zxid_committed() const { return impl_->replica.committed(); }
std::size_t Participant::in_flight() const { return impl_->replica.in_flight(); }
std::size_t Participant::synced_voters() const { return impl_->leader ? impl_->leader->learners().synced(false) : 0; }
std::size_t Participant::synced_observers() const { return impl_->leader ? impl_->leader->learners().synced(true) : 0; }

std::vector<LearnerStatus> Participant::learners() const {
    return impl_->leader ? impl_->leader->learners().statuses() : std::vector<LearnerStatus>{};
}

std::string Participant::why_key_stays() const {
    return impl_->serving && impl_->leader ? impl_->leader->learners().why_key_stays()
                                           : "this server is not the leader";
}
bool Participant::can_step_down() const { return impl_->serving && impl_->leader && impl_->leader->can_step_down(); }

Zxid Participant::log_needed() const { return impl_->leader ? impl_->leader->learners().log_needed() : kZxidUnknown; }

}  // namespace zabd::zab
