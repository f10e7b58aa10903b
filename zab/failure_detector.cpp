#include "zab/failure_detector.hpp"

#include "base/assert.hpp"
#include "zab/membership.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace zabd::zab {
namespace {

constexpr Millis kNotifyInterval{1000};  // between a leader's announcements to absent members
constexpr std::uint64_t kSilentRoundsPerProbe = 6;

}  // namespace

FailureDetector::FailureDetector(const Replica& replica, Voter& voter, UnreachableWinners& unreachable)
    : replica_(replica),
      voter_(voter),
      unreachable_(unreachable),
      pre_vote_(replica.options().self, replica.options().membership),
      support_(replica.options().election_timeout()) {}

void FailureDetector::on(Instant now, const ElectionMessage& message) {
    pre_vote_.on(now, message);
    support_.on(replica_.uptime(), message);
    looking_zookeepers_.erase(message.from);
    if (!message.notification.zabd && message.notification.state == wire::PeerState::kLooking)
        looking_zookeepers_.insert(message.from);
}

void FailureDetector::update_members() {
    pre_vote_ = PreVote(replica_.options().self, replica_.members().committed().membership);
}

void FailureDetector::begin(Instant now, ServerId winner) {
    ZABD_ASSERT(voter_.has_role());
    ZABD_ASSERT(voter_.election().winner() == winner);
    support_.begin(replica_.uptime(), winner, voter_.election().notification().round);
    notify_at_ = now;
}

std::optional<std::string> FailureDetector::check(Instant now, const Leader& leader, Outputs& out) {
    ZABD_ASSERT(leader.epoch().standalone() || voter_.election().winner() == replica_.options().self);
    notify_absent_members(now, leader.learners(), out);
    if (check_silence(now, replica_.options().self, leader.learners().partitioned(), out) != Verdict::kStay)
        return leader.learners().why_partitioned(now);
    if (leader.epoch().established() || !poll_support(leader.learners().absent(), out)) return std::nullopt;
    auto supporters = support_.supporters(replica_.uptime());
    supporters.merge(leader.learners().voters_connected(now));
    if (replica_.members().establishing().has_quorum(supporters)) return std::nullopt;
    return "this server was elected, but no quorum follows it";
}

std::optional<std::string> FailureDetector::check(Instant now, Learner& learner, Outputs& out) {
    const auto leader = learner.leader();
    ZABD_ASSERT(voter_.election().winner() == leader);
    const auto verdict = check_silence(now, leader, learner.misses_leader(), out);
    if (verdict == Verdict::kLeaderAbandoned) {
        voter_.on(now, ElectionLink{leader, false}, out);  // nobody should wait for its vote
        learner.leave_missed_leader("and a quorum misses it");
    }
    if (verdict == Verdict::kLinksDead) learner.leave_missed_leader("but a quorum of voters answers");
    if (verdict == Verdict::kReadOnly) learner.leave_missed_leader("and read-only mode is enabled");
    if (!learner.dialling() || !poll_support({leader}, out)) return std::nullopt;
    if (support_.supporters(replica_.uptime()).contains(leader) || !support_.is_zabd(leader)) return std::nullopt;
    if (support_.hears(replica_.uptime(), leader)) unreachable_.add(now, leader);
    return server_name(leader) + " was elected, but does not say that it leads";
}

void FailureDetector::notify(std::vector<ServerId> servers, Voter::NotificationFlags flags, Outputs& out) const {
    if (replica_.members().joint().votes(replica_.options().self))
        std::erase_if(servers, [&](ServerId server) { return looking_zookeepers_.contains(server); });
    if (!servers.empty()) voter_.notify(std::move(servers), flags, out);
}

void FailureDetector::notify_absent_members(Instant now, const Learners& learners, Outputs& out) {
    if (now < notify_at_) return;
    notify_at_ = now + std::min(kNotifyInterval, replica_.options().tick);
    auto servers = learners.absent();
    for (const auto& [link, learner] : learners)  // so that they can say why they get no data
        if (learner.phase() == LearnerHandler::Phase::kUnlisted) servers.push_back(learner.server());
    notify(std::move(servers), {}, out);
}

/// ZooKeeper sends no reports, and answers only servers that look for a leader.
void FailureDetector::probe_silent_voters(bool serving, Outputs& out) {
    auto before = std::exchange(silent_rounds_, {});
    if (!serving || replica_.hard_state().mixed() || !replica_.members().joint().votes(replica_.options().self)) return;
    for (const auto voter : voter_.election().other_voters()) {
        const auto rounds = before[voter] + 1;
        silent_rounds_[voter] = rounds;
        if (rounds % kSilentRoundsPerProbe == 0) notify({voter}, {.asks = true}, out);
    }
}

std::set<ServerId> FailureDetector::unheard() const {
    std::set<ServerId> voters;
    for (const auto& [voter, rounds] : silent_rounds_)
        if (rounds >= 2 * kSilentRoundsPerProbe) voters.insert(voter);
    return voters;
}

FailureDetector::Verdict FailureDetector::check_silence(Instant now, ServerId leader, bool partitioned, Outputs& out) {
    const auto& options = replica_.options();
    if (!partitioned) {
        pre_vote_.contact_restored();
        return Verdict::kStay;
    }
    if (pre_vote_.quorum_misses(now, leader)) return Verdict::kLeaderAbandoned;
    if (pre_vote_.quorum_reachable_for(now) > options.silence) return Verdict::kLinksDead;
    if (options.serves_read_only && pre_vote_.missed_for(now) > options.silence) return Verdict::kReadOnly;
    if (pre_vote_.poll_due(now))
        notify(voter_.election().other_voters(), {.misses_leader = leader != options.self, .asks = true}, out);
    return Verdict::kStay;
}

bool FailureDetector::poll_support(std::vector<ServerId> servers, Outputs& out) {
    if (replica_.options().election_timeout() == Millis(0)) return false;
    if (support_.poll_due(replica_.uptime())) {
        std::erase_if(servers, [&](ServerId server) { return !replica_.members().joint().votes(server); });
        notify(std::move(servers), {.asks = true}, out);
    }
    return support_.due(replica_.uptime());
}

void WinnerSupport::on(Instant now, const ElectionMessage& message) {
    const auto& received = message.notification;
    const bool decided = received.state == wire::PeerState::kFollowing || received.state == wire::PeerState::kLeading;
    last_messages_[message.from] = {now, received.zabd.has_value(), decided, received.leader, received.round};
}

void WinnerSupport::begin(Instant now, ServerId winner, std::int64_t round) {
    ZABD_ASSERT(now >= begun_at_);
    winner_ = winner;
    round_ = round;
    begun_at_ = now;
    poll_at_ = now + kPollInterval;
}

bool WinnerSupport::poll_due(Instant now) {
    if (now < poll_at_) return false;
    poll_at_ = now + kPollInterval;
    return true;
}

std::set<ServerId> WinnerSupport::supporters(Instant now) const {
    std::set<ServerId> found;
    for (const auto& [server, received] : last_messages_) {
        const bool counts = received.zabd ? received.decided && now - received.at <= timeout_
                                          : received.decided || received.round == round_;
        if (counts && server_id(received.leader) == winner_) found.insert(server);
    }
    return found;
}

bool WinnerSupport::hears(Instant now, ServerId server) const {
    const auto found = last_messages_.find(server);
    return found != last_messages_.end() && now - found->second.at <= 2 * kPollInterval;
}

bool WinnerSupport::is_zabd(ServerId server) const {
    const auto found = last_messages_.find(server);
    return found != last_messages_.end() && found->second.zabd;
}

void PreVote::on(Instant now, const ElectionMessage& message) {
    if (!membership_.votes(message.from)) return;
    const auto& received = message.notification;
    const bool settled = received.state == wire::PeerState::kFollowing || received.state == wire::PeerState::kLeading;
    const bool misses = received.zabd && received.zabd->misses_leader;
    answers_[message.from] = {now, settled ? server_id(received.leader) : std::nullopt, misses};
}

bool PreVote::poll_due(Instant now) {
    if (now < poll_at_) return false;
    poll_at_ = now + kPollInterval;
    return true;
}

bool PreVote::quorum_misses(Instant now, ServerId leader) const {
    const bool outage = unreachable_at_ && now - *unreachable_at_ <= 2 * kFresh;
    const bool missing_counts = leader != self_ && !outage;
    std::set<ServerId> without{self_};
    for (const auto& [voter, answer] : answers_)
        if (now - answer.at <= kFresh && (answer.follows != leader || (answer.misses && missing_counts)))
            without.insert(voter);
    return membership_.has_quorum(without);
}

Millis PreVote::quorum_reachable_for(Instant now) {
    std::set<ServerId> reachable{self_};
    for (const auto& [voter, answer] : answers_)
        if (now - answer.at <= kFresh) reachable.insert(voter);
    if (!polling_) polling_ = {now, now};
    if (membership_.has_quorum(reachable)) return now - polling_->answered_since;
    if (now - polling_->begun_at > kFresh) unreachable_at_ = now;
    polling_->answered_since = now;
    return Millis(0);
}

}  // namespace zabd::zab
