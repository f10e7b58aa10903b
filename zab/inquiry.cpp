#include "zab/inquiry.hpp"

#include "base/assert.hpp"
#include "zab/membership.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {
namespace {

constexpr Millis kCallPause{1000};  // between two calls of a leader to absent members
constexpr std::uint64_t kSilentRoundsPerCall = 6;

}  // namespace

Inquiry::Inquiry(const Replica& replica, Voter& voter)
    : replica_(replica),
      voter_(voter),
      missed_leader_(replica.options().self, replica.options().membership),
      backing_(replica.options().election_patience()) {}

void Inquiry::on(Instant now, const ElectionMessage& message) {
    missed_leader_.on(now, message);
    backing_.on(replica_.lived(), message);
    looking_zookeepers_.erase(message.from);
    if (!message.notification.zabd && message.notification.state == wire::PeerState::kLooking)
        looking_zookeepers_.insert(message.from);
}

void Inquiry::follow_members() {
    missed_leader_ = MissedLeader(replica_.options().self, replica_.members().committed().membership);
}

void Inquiry::begin(Instant now, ServerId winner) {
    ZABD_ASSERT(voter_.has_role());
    ZABD_ASSERT(voter_.election().winner() == winner);
    backing_.begin(replica_.lived(), winner, voter_.election().notification().round);
    call_at_ = now;
}

std::optional<std::string> Inquiry::check(Instant now, const Leader& leader, Outputs& out) {
    call_absent_members(now, leader.learners(), out);
    if (check_silence(now, replica_.options().self, leader.learners().partitioned(), out) != Verdict::kStay)
        return leader.learners().why_partitioned(now);
    if (leader.epoch().established() || !ask_for_backing(leader.learners().absent(), out)) return std::nullopt;
    auto backers = backing_.backers(replica_.lived());
    backers.merge(leader.learners().voters_connected(now));
    if (replica_.members().joint().has_quorum(backers)) return std::nullopt;
    return "this server was elected, but no quorum follows it";
}

std::optional<std::string> Inquiry::check(Instant now, Learner& learner, Outputs& out) {
    const auto leader = learner.leader();
    ZABD_ASSERT(voter_.election().winner() == leader);
    const auto verdict = check_silence(now, leader, learner.misses_leader(), out);
    if (verdict == Verdict::kLeaderGivenUp) {
        voter_.on(now, ElectionLink{leader, false}, out);  // nobody should wait for its vote
        learner.leave_missed_leader("and a quorum misses it");
    }
    if (verdict == Verdict::kLinksDead) learner.leave_missed_leader("but a quorum of voters answers");
    if (verdict == Verdict::kReadOnly) learner.leave_missed_leader("and read-only mode is enabled");
    if (!learner.dialling() || !ask_for_backing({leader}, out)) return std::nullopt;
    if (backing_.backers(replica_.lived()).contains(leader) || !backing_.is_zabd(leader)) return std::nullopt;
    return server_name(leader) + " was elected, but does not say that it leads";
}

void Inquiry::tell(std::vector<ServerId> servers, Voter::Remarks remarks, Outputs& out) const {
    if (replica_.members().joint().votes(replica_.options().self))
        std::erase_if(servers, [&](ServerId server) { return looking_zookeepers_.contains(server); });
    if (!servers.empty()) voter_.tell(std::move(servers), remarks, out);
}

void Inquiry::call_absent_members(Instant now, const Learners& learners, Outputs& out) {
    if (now < call_at_) return;
    call_at_ = now + std::min(kCallPause, replica_.ticks(1));
    tell(learners.absent(), {}, out);
}

/// ZooKeeper sends no reports, and answers only servers that look for a leader.
void Inquiry::call_silent_voters(bool serving, Outputs& out) {
    auto before = std::exchange(silent_rounds_, {});
    if (!serving || replica_.hard_state().mixed() || !replica_.members().joint().votes(replica_.options().self)) return;
    for (const auto voter : voter_.election().other_voters()) {
        const auto rounds = silent_rounds_[voter] = before[voter] + 1;
        if (rounds % kSilentRoundsPerCall == 0) tell({voter}, {.asks = true}, out);
    }
}

std::set<ServerId> Inquiry::unheard() const {
    std::set<ServerId> voters;
    for (const auto& [voter, rounds] : silent_rounds_)
        if (rounds >= 2 * kSilentRoundsPerCall) voters.insert(voter);
    return voters;
}

Inquiry::Verdict Inquiry::check_silence(Instant now, ServerId leader, bool partitioned, Outputs& out) {
    const auto& options = replica_.options();
    if (!partitioned) return missed_leader_.contact_restored(), Verdict::kStay;
    if (missed_leader_.by_quorum(now, leader)) return Verdict::kLeaderGivenUp;
    if (missed_leader_.quorum_reachable_for(now) > options.silence) return Verdict::kLinksDead;
    if (options.serves_read_only && missed_leader_.missed_for(now) > options.silence) return Verdict::kReadOnly;
    if (missed_leader_.asks(now))
        tell(voter_.election().other_voters(), {.misses_leader = leader != options.self, .asks = true}, out);
    return Verdict::kStay;
}

bool Inquiry::ask_for_backing(std::vector<ServerId> servers, Outputs& out) {
    if (replica_.options().election_patience() == Millis(0)) return false;
    if (backing_.asks(replica_.lived())) {
        std::erase_if(servers, [&](ServerId server) { return !replica_.members().joint().votes(server); });
        tell(std::move(servers), {.asks = true}, out);
    }
    return backing_.due(replica_.lived());
}

}  // namespace zabd::zab
