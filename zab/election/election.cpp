#include "zab/election/election.hpp"

#include "base/assert.hpp"
#include "zab/participant.hpp"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

namespace zabd::zab {
namespace {

using wire::Notification;
using wire::PeerState;

constexpr Millis kBetterVotes{200};     // to wait for a better vote, from the last one on
constexpr Millis kSuccessorTime{1000};  // for our successor to be heard and elected
constexpr Millis kMeritCounts{1000};    // from the beginning of a round on
constexpr Millis kSendPauseFirst{200};
constexpr Millis kSendPauseMax{400};
constexpr Millis kVoteLasts{1000};        // of a zabd server, which repeats it more often
constexpr Millis kForeignPause{600'000};  // between two log lines about the same server
static_assert(2 * kSendPauseMax < kVoteLasts && kVoteLasts < NewEnsemble::kAbsence);

std::int64_t number(ServerId server) { return static_cast<std::int64_t>(server); }

/// 0 if the epoch is out of range.
Epoch epoch_in(const Notification& said) {
    return said.epoch > 0 && said.epoch < kEpochMax ? static_cast<Epoch>(said.epoch) : 0;
}

/// Of the server that `vote` names.
bool is_used_sibling(Kinship kinship, const Vote& vote, const auto& own) {
    return kinship == Kinship::kSibling && vote.zxid != own.zxid;
}

/// A leader that no quorum has followed yet still does. Without us it may never have one.
bool wants_votes(const Notification& said) {
    return said.state == PeerState::kLooking ||
           (said.state == PeerState::kLeading && said.zabd && !said.zabd->established);
}

/// The servers in the lines "server.N=..." of a configuration, and which of them observe.
std::set<std::pair<std::string_view, bool>> members_in(std::string_view config) {
    constexpr std::string_view kKey = "server.";
    std::set<std::pair<std::string_view, bool>> members;
    while (!config.empty()) {
        const auto line = config.substr(0, config.find('\n'));
        config.remove_prefix(std::min(line.size() + 1, config.size()));
        if (line.starts_with(kKey))
            members.emplace(line.substr(0, line.find('=')), line.find(":observer") != line.npos);
    }
    return members;
}

/// Old servers send no configuration.
bool same_members(std::string_view one, std::string_view other) {
    return one.empty() || other.empty() || members_in(one) == members_in(other);
}

std::string names_of(const std::vector<ServerId>& servers) {
    std::string names;
    for (const auto server : servers) names += (names.empty() ? "" : " ") + server_name(server);
    return names;
}

}  // namespace

Election::Election(ServerId self, Membership membership, std::string config_text, bool may_form_ensemble)
    : self_(self),
      membership_(std::move(membership)),
      config_text_(std::move(config_text)),
      may_form_(may_form_ensemble),
      new_ensemble_(self_, membership_) {}

// --- a round ---------------------------------------------------------------------------------------------------------

void Election::begin(Instant now, const Begin& own, std::vector<Output>& out) {
    part_ = Part::kTakes;
    state_ = PeerState::kLooking;
    merit_counts_until_ = now + kMeritCounts;
    merits_[number(self_)] = {.has_room = !own.disk_full, .priority = own.priority};
    established_ = false;
    if (round_ < std::numeric_limits<std::int64_t>::max()) ++round_;  // a peer may have sent any number
    standing_ = own.zxid ? Standing::kHistory : Standing::kNone;
    disk_is_new_ = !own.zxid && own.disk_is_new;
    identity_ = own.identity;
    current_epoch_ = own.current_epoch;
    has_records_ = own.zxid.value_or(Zxid{}) != Zxid{};
    new_ensemble_.begin(now);
    votes_.clear();
    settled_.clear();
    decide_at_.reset();
    successor_.reset();
    own_ = {};
    if (membership_.votes(self_)) {
        const auto zxid = own.zxid ? static_cast<std::int64_t>(own.zxid->value) : -1;
        own_ = {number(self_), zxid, own.current_epoch};
    }
    if (own.designated && own.zxid && membership_.may_lead(*own.designated))
        return decide({number(*own.designated), static_cast<std::int64_t>(own.zxid->value), own.current_epoch});
    if (own.successor && own.zxid && membership_.votes(self_) && membership_.may_lead(*own.successor))
        successor_ = {*own.successor, now + kSuccessorTime};
    vote_ = first_choice();
    if (counted()) votes_[self_] = {vote_, round_, PeerState::kLooking};
    send_pause_ = kSendPauseFirst;
    send_at_ = now + send_pause_;
    send_to_all(out);
    update_standing(now, out);
    look_for_quorum(now);
}

/// Do other voters count our vote?
bool Election::counted() const {
    if (!membership_.votes(self_) || standing_ == Standing::kNone) return false;
    return standing_ != Standing::kSupports || vote_.leader != number(self_);
}

void Election::set_members(const Configuration& members) {
    reconfigurable_ = true;
    membership_ = members.membership;
    config_text_ = members.text;
    if (state_ == PeerState::kFollowing || state_ == PeerState::kObserving)
        state_ = membership_.votes(self_) ? PeerState::kFollowing : PeerState::kObserving;
}

void Election::leave() {
    part_ = Part::kLeft;
    state_ = PeerState::kLooking;
    vote_ = {};
}

void Election::abstain(std::vector<Output>& out) {
    part_ = Part::kAbstains;
    if (membership_.votes(self_)) send_to_all(out);
}

void Election::on(Instant now, const ElectionMessage& message, std::vector<Output>& out) {
    unreachable_.erase(message.from);
    abstaining_.erase(message.from);
    astray_.erase(message.from);
    const auto& said = message.notification;
    const auto extension = said.zabd.value_or(wire::NotificationExtension{});
    if (membership_.votes(message.from))
        merits_[number(message.from)] = {.has_room = !extension.disk_full, .priority = extension.priority};
    if (said.state == PeerState::kLooking && said.leader == wire::kNoVote && membership_.votes(message.from)) {
        abstaining_.insert(message.from);
        votes_.erase(message.from);
        return look_for_quorum(now);  // no answer: two voters that abstain would answer each other for ever
    }
    if (part_ != Part::kLeft) answer(message, out);
    if (!admissible(message)) {
        if (membership_.votes(message.from)) astray_.insert(message.from);
        return;
    }
    if (part_ != Part::kTakes) return;
    if (wants_votes(said)) record_round(message);
    new_ensemble_.on(now, message);
    const bool stands = takes_part() && said.state == PeerState::kLooking && said.leader == number(message.from);
    if (foreign(message.from) || (stands && is_used_sibling(kinship_of(message.from), vote_of(said), own_)))
        report_foreign(now, message.from, out);
    if (!looking()) return check_superseded(message);
    const bool leads = said.state == PeerState::kLeading && said.leader == number(message.from);
    if (leads && reconfigurable_) {
        if (!membership_.may_lead(self_) && !foreign(message.from)) return decide(vote_of(said));
        settled_[message.from] = {vote_of(said), said.round, said.state};  // its quorum may not be enough without us
    }
    update_standing(now, out);
    if (wants_votes(said)) {
        if (takes_part()) handle_looking(now, message, out);
        if (const auto best = best_vote(); takes_part() && best != vote_) change_vote(now, best, out);
        look_for_quorum(now);
    } else if (said.state != PeerState::kObserving) {
        handle_settled(message.from, {vote_of(said), said.round, said.state});
    }
}

bool Election::admissible(const ElectionMessage& message) const {
    const auto leader = server_id(message.notification.leader);
    return membership_.votes(message.from) && leader && membership_.votes(*leader);
}

/// A voter that lost its history must not be elected any more, whatever others remember of it.
void Election::record_round(const ElectionMessage& message) {
    if (message.notification.zxid == -1) {
        looked_in_.erase(message.from);
    } else {
        looked_in_[message.from] = message.notification.round;
    }
}

/// The vote of a voter without a history does not count, but its round does: it can support only a vote of that round.
void Election::handle_looking(Instant now, const ElectionMessage& message, std::vector<Output>& out) {
    const auto& said = message.notification;
    const auto vote = vote_of(said);
    if (said.round < round_) return;
    const bool newer_round = said.round > round_;
    if (newer_round) {
        round_ = said.round;
        votes_.clear();
        vote_ = own_;
    }
    if (said.zxid != -1) votes_[message.from] = {vote, said.round, PeerState::kLooking};
    if (newer_round) change_vote(now, best_vote(), out);
}

/// Our vote until we hear a better one. For our successor we use the vote that it sends itself, once we have it.
Vote Election::first_choice() const {
    if (!successor_) return own_;
    const auto server = number(successor_->server);
    const auto heard = votes_.find(successor_->server);
    const bool votes_for_itself =
        heard != votes_.end() && heard->second.state == PeerState::kLooking && heard->second.vote.leader == server;
    return votes_for_itself ? heard->second.vote : Vote{server, own_.zxid, own_.epoch};
}

void Election::drop_successor(Instant now, std::vector<Output>& out) {
    successor_.reset();
    if (!looking()) return;
    if (const auto best = best_vote(); takes_part() && best != vote_) change_vote(now, best, out);
}

/// The best vote for a server that we hear ourselves in this round. A server that cannot reach its voters could be
/// elected, but not lead them (hazard Z-56).
Vote Election::best_vote() const {
    auto best = first_choice();
    for (const auto& [from, heard] : votes_) {
        if (successor_ && from == self_) continue;  // our vote from before we heard our successor
        if (heard.state != PeerState::kLooking || !beats(heard.vote, best)) continue;
        const auto leader = *server_id(heard.vote.leader);
        if (foreign(leader) || is_used_sibling(kinship_of(leader), heard.vote, own_)) continue;
        const auto looked = looked_in_.find(leader);
        if (leader == self_ || (looked != looked_in_.end() && looked->second == round_)) best = heard.vote;
    }
    return best;
}

void Election::handle_settled(ServerId from, const PeerVote& peer) {
    if (peer.round == round_) {
        votes_[from] = peer;
        if (quorum_agrees(votes_, peer)) return decide(peer.vote);
    }
    settled_[from] = peer;
    if (!quorum_agrees(settled_, peer)) return;
    round_ = peer.round;
    decide(peer.vote);
}

/// Do a quorum and the leader itself agree with this voter?
bool Election::quorum_agrees(const Votes& votes, const PeerVote& peer) const {
    std::set<ServerId> servers;
    for (const auto& [server, other] : votes) {
        const bool same =
            other.state == PeerState::kLooking
                ? other.vote == peer.vote && other.round == peer.round
                : other.vote.leader == peer.vote.leader && (&votes == &votes_ || other.vote.epoch == peer.vote.epoch);
        if (same) servers.insert(server);
    }
    return membership_.has_quorum(servers) && leader_agrees(votes, peer) && !foreign(*server_id(peer.vote.leader));
}

/// The server that we elected may have been too late, so that a quorum follows another one.
void Election::check_superseded(const ElectionMessage& message) {
    const auto& said = message.notification;
    if (said.state != PeerState::kFollowing && said.state != PeerState::kLeading) return;
    const PeerVote peer{vote_of(said), said.round, said.state};
    settled_[message.from] = peer;
    const bool another = peer.vote.leader != vote_.leader && peer.vote.leader != number(self_);
    if (another && quorum_agrees(settled_, peer)) superseded_ = true;
}

/// A leader counts only if it says itself that it leads. It may be dead, and its followers may not have noticed yet.
bool Election::leader_agrees(const Votes& votes, const PeerVote& peer) const {
    // The others may have elected us in this round before we know it. Votes from before we lost our history are void.
    if (peer.vote.leader == number(self_)) return peer.round == round_ && counted();
    const auto leader = votes.find(*server_id(peer.vote.leader));
    return leader != votes.end() && leader->second.state == PeerState::kLeading;
}

/// By following a foreign server we would lose our history.
Kinship Election::kinship_of(ServerId server) const {
    const auto last = new_ensemble_.messages().find(server);
    if (last == new_ensemble_.messages().end() || !has_records_) return Kinship::kSame;
    return kinship(identity_, current_epoch_, last->second.notification);
}

// --- without a history -----------------------------------------------------------------------------------------------

void Election::update_standing(Instant now, std::vector<Output>& out) {
    using enum NewEnsemble::Verdict;
    if (standing_ == Standing::kHistory || !looking() || !membership_.votes(self_)) return;
    if (standing_ == Standing::kNew) {
        if (new_ensemble_.history_exists()) set_standing(now, Standing::kNone, out);
        return;
    }
    const auto verdict = new_ensemble_.judge(now, unreachable_, disk_is_new_ && may_form_);
    if (verdict == kNew || verdict == kAssumedNew) {
        if (verdict == kAssumedNew) report_assumption(now, out);
        set_standing(now, Standing::kNew, out);
    } else if (const auto standing =
                   verdict == kSupport && may_form_ && own_.epoch == 0 ? Standing::kSupports : Standing::kNone;
               standing != standing_) {
        set_standing(now, standing, out);
    }
}

void Election::set_standing(Instant now, Standing standing, std::vector<Output>& out) {
    standing_ = standing;
    successor_.reset();
    votes_.clear();
    own_.zxid = standing == Standing::kNew ? 0 : -1;
    change_vote(now, own_, out);
    if (!takes_part()) return;
    for (const auto& [voter, message] : new_ensemble_.messages()) {
        const auto& said = message.notification;
        if (said.state != PeerState::kLooking || said.zxid == -1) continue;
        if (standing == Standing::kNew) epoch_reported_ = std::max(epoch_reported_, epoch_in(said));
        handle_looking(now, message, out);
    }
    if (const auto best = best_vote(); best != vote_) change_vote(now, best, out);
}

// --- decision --------------------------------------------------------------------------------------------------------

bool Election::beats(const Vote& vote, const Vote& other) const {
    const auto leader = server_id(vote.leader);
    if (!leader || !membership_.may_lead(*leader)) return false;
    const auto rank = [this](const Vote& one) {
        return std::tuple(one.epoch, one.zxid, merit_counts_until_ ? merit_of(one.leader) : Merit{}, one.leader);
    };
    return rank(vote) > rank(other);
}

Election::Merit Election::merit_of(std::int64_t server) const {
    const auto found = merits_.find(server);
    return found == merits_.end() ? Merit{} : found->second;
}

void Election::change_vote(Instant now, const Vote& vote, std::vector<Output>& out) {
    vote_ = vote;
    if (counted()) votes_[self_] = {vote_, round_, PeerState::kLooking};
    if (decide_at_) decide_at_ = now + kBetterVotes;
    send_to_all(out);
}

void Election::look_for_quorum(Instant now) {
    if (!looking() || part_ != Part::kTakes) return;
    std::set<ServerId> servers;
    for (const auto& [server, heard] : votes_)
        if (heard.vote == vote_ && heard.round == round_) servers.insert(server);
    if (standing_ == Standing::kSupports && vote_.leader == number(self_)) servers.clear();
    if (!membership_.has_quorum(servers)) return decide_at_.reset();
    if (all_heard()) return decide(vote_);
    if (!decide_at_) decide_at_ = now + kBetterVotes;
}

bool Election::all_heard() const {
    return std::ranges::all_of(membership_.voters(), [&](ServerId voter) {
        return voter == self_ || votes_.contains(voter) || unreachable_.contains(voter) || abstaining_.contains(voter);
    });
}

void Election::decide(const Vote& vote) {
    ZABD_ASSERT(looking());
    ZABD_ASSERT(server_id(vote.leader));
    vote_ = vote;
    decide_at_.reset();
    settled_.clear();
    superseded_ = false;
    if (vote.leader == number(self_)) {
        state_ = PeerState::kLeading;
    } else {
        state_ = membership_.votes(self_) ? PeerState::kFollowing : PeerState::kObserving;
    }
}

std::optional<ServerId> Election::winner() const {
    if (looking()) return std::nullopt;
    return server_id(vote_.leader);
}

void Election::on(Instant now, const ElectionLink& link, std::vector<Output>& out) {
    if (link.up) {
        const bool back = unreachable_.erase(link.peer) != 0;
        // What we sent last may have been lost with the old link.
        if (back && looking()) out.emplace_back(SendNotification{{link.peer}, notification()});
    } else {
        unreachable_.insert(link.peer);
        if (successor_ && successor_->server == link.peer) drop_successor(now, out);
        look_for_quorum(now);
    }
}

void Election::tick(Instant now, std::vector<Output>& out) {
    if (!looking()) return;
    update_standing(now, out);
    forget_silent_voters(now, out);
    if (successor_ && now >= successor_->until) drop_successor(now, out);
    if (merit_counts_until_ && now >= *merit_counts_until_) {
        merit_counts_until_.reset();
        if (const auto best = best_vote(); takes_part() && best != vote_) change_vote(now, best, out);
    }
    look_for_quorum(now);
    if (looking() && decide_at_ && now >= *decide_at_) return decide(vote_);
    if (!looking() || now < send_at_) return;
    send_to_all(out);
    send_pause_ = std::min(send_pause_ * 2, kSendPauseMax);
    send_at_ = now + send_pause_;
}

/// Else we might stay with a candidate that died before the others heard it, and that they will never vote for.
void Election::forget_silent_voters(Instant now, std::vector<Output>& out) {
    const auto forgotten = std::erase_if(looked_in_, [&](const auto& entry) {
        const auto voter = entry.first;
        const bool zabd = new_ensemble_.messages().at(voter).notification.zabd.has_value();
        if (!zabd || new_ensemble_.silent_for(now, voter) <= kVoteLasts) return false;
        votes_.erase(voter);
        return true;
    });
    if (forgotten == 0) return;
    if (const auto best = best_vote(); takes_part() && best != vote_) change_vote(now, best, out);
}

// --- what we send ----------------------------------------------------------------------------------------------------

void Election::answer(const ElectionMessage& message, std::vector<Output>& out) const {
    const auto& said = message.notification;
    // Observers do not answer: their vote counts nowhere, and two observers would answer each other for ever.
    if (said.state != PeerState::kLooking || !membership_.votes(self_)) return;
    const bool outsider = !membership_.votes(message.from);
    const bool behind = looking() && said.round < round_;
    // When we sent our vote, this voter may still have been following a leader and ignored it. It must hear us in this
    // round even if it agrees with us, or it would wait for our vote.
    const auto looked = looked_in_.find(message.from);
    const bool first = admissible(message) && (looked == looked_in_.end() || looked->second != said.round);
    const bool unaware =
        looking() && said.round == round_ && takes_part() && said.zxid != -1 && (first || beats(vote_, vote_of(said)));
    const bool asks = !looking();
    if (outsider || behind || unaware || asks) out.emplace_back(SendNotification{{message.from}, notification()});
}

void Election::send_to_all(std::vector<Output>& out) const {
    if (auto others = other_voters(); !others.empty())
        out.emplace_back(SendNotification{std::move(others), notification()});
}

Notification Election::notification() const {
    const auto merit = merit_of(number(self_));
    return {.state = state_,
            .leader = vote_.leader,
            .zxid = vote_.zxid,
            .round = round_,
            .epoch = vote_.epoch,
            .version = 2,
            .config = config_text_,
            .zabd = wire::NotificationExtension{.ensemble = identity_.ensemble,
                                                .established = established_,
                                                .disk_full = !merit.has_room,
                                                .priority = merit.priority,
                                                .history = identity_.history}};
}

// --- for the operator ------------------------------------------------------------------------------------------------

void Election::established(Epoch epoch, const Identity& identity) {
    vote_.epoch = epoch;
    identity_ = identity;
    current_epoch_ = epoch;
    established_ = true;
}

std::vector<ServerId> Election::other_voters() const {
    return voters_that([](ServerId) { return true; });
}

std::vector<ServerId> Election::voters_that(const std::function<bool(ServerId)>& predicate) const {
    std::vector<ServerId> found;
    for (const auto voter : membership_.voters())
        if (voter != self_ && predicate(voter)) found.push_back(voter);
    return found;
}

std::string Election::why_no_leader(Instant now) const {
    const auto astray = [&](ServerId voter) { return astray_.contains(voter) && !unreachable_.contains(voter); };
    const auto absent = voters_that([&](ServerId voter) { return new_ensemble_.absent(now, voter) && !astray(voter); });
    const auto empty = voters_that([&](ServerId voter) {
        const auto heard = new_ensemble_.messages().find(voter);
        return !new_ensemble_.absent(now, voter) && heard->second.notification.zxid == -1;
    });
    const auto others = voters_that([&](ServerId voter) {
        const auto heard = new_ensemble_.messages().find(voter);
        return astray(voter) || (heard != new_ensemble_.messages().end() &&
                                 !same_members(heard->second.notification.config, config_text_));
    });
    std::string text = "no leader yet:";
    if (!absent.empty()) text += " not heard: " + names_of(absent) + ".";
    if (!abstaining_.empty())
        text += " kept from voting by their disks: " + names_of({abstaining_.begin(), abstaining_.end()}) + ".";
    if (!empty.empty()) text += " without a history: " + names_of(empty) + ".";
    if (!others.empty()) text += " with other server lines than ours: " + names_of(others) + ".";
    if (text.ends_with(':')) text += " all voters are heard, but no quorum agrees.";
    if (membership_.votes(self_) && own_.zxid == -1) {
        text += disk_is_new_ ? " This server is empty" : " This server has lost its history";
        text += ", so its vote does not count until it has synchronised with a leader";
        if (disk_is_new_ && !may_form_)
            text +=
                " (db.autocreate=false). If the ensemble is new, create the file initialize in dataDir and start again";
        text += ".";
    }
    return text;
}

void Election::report_assumption(Instant now, std::vector<Output>& out) const {
    const auto absent = voters_that([&](ServerId voter) { return new_ensemble_.absent(now, voter); });
    out.emplace_back(
        Note{"forming a new ensemble without " + names_of(absent) +
                 ": silent for 5 s, and assumed to be empty like the other voters. A server that has a history "
                 "after all will keep it and not join",
             true});
}

void Election::report_foreign(Instant now, ServerId server, std::vector<Output>& out) {
    const auto reported = foreign_reported_.find(server);
    if (reported != foreign_reported_.end() && now - reported->second < kForeignPause) return;
    foreign_reported_[server] = now;
    if (!foreign(server)) {
        return void(out.emplace_back(
            Note{server_name(server) +
                     " was restored from the same state by another command, and has written since, so it gets no vote "
                     "from this server. If the last restore has missed it, stop it and move zabd/ out of its dataDir",
                 true}));
    }
    out.emplace_back(Note{server_name(server) +
                              " has the history of another ensemble, so it cannot work together with this server. "
                              "To make one of them join the other, stop it and move zabd/ out of its dataDir",
                          true});
}

}  // namespace zabd::zab
