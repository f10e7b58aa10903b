#include "zab/election/election.hpp"

#include "base/assert.hpp"
#include "wire/server_lines.hpp"
#include "zab/options.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {
namespace {

using wire::Notification;
using wire::PeerState;

constexpr Millis kFinalizeWait{200};    // how long to wait for a better vote after the last one
constexpr Millis kSuccessorTime{1000};  // for our successor to be heard and elected
constexpr Millis kRivalTime{1000};      // for which we hold a better vote against a winner that is not established
constexpr Millis kSendPauseFirst{200};
constexpr Millis kSendPauseMax{400};
constexpr Millis kVoteLifetime{1000};  // of a zabd server's vote, which it resends more often
static_assert(2 * kSendPauseMax < kVoteLifetime && kVoteLifetime < Bootstrap::kAbsence);

std::int64_t number(ServerId server) { return static_cast<std::int64_t>(server); }

/// 0 if the epoch is out of range.
Epoch epoch_in(const Notification& received) {
    return received.epoch > 0 && received.epoch < kEpochMax ? static_cast<Epoch>(received.epoch) : 0;
}

/// A leader whose epoch is not established still needs votes: without ours it may never get a quorum.
bool wants_votes(const Notification& received) {
    return received.state == PeerState::kLooking ||
           (received.state == PeerState::kLeading && received.zabd && !received.zabd->established);
}

bool is_newer(const Vote& one, const Vote& other) {
    return std::pair(one.epoch, one.zxid) > std::pair(other.epoch, other.zxid);
}

}  // namespace

Election::Election(ServerId self, Membership membership, std::string config_text, bool autocreate)
    : self_(self),
      membership_(std::move(membership)),
      config_text_(std::move(config_text)),
      autocreate_(autocreate),
      bootstrap_(self_, membership_),
      availability_(self_, membership_, bootstrap_),
      peer_members_(self_, membership_),
      peer_timelines_(self_, bootstrap_),
      ranking_(membership_) {}

// --- a round ---------------------------------------------------------------------------------------------------------

void Election::begin(Instant now, const Begin& own, std::vector<Output>& out) {
    ZABD_ASSERT(!own.zxid || !own.copy);
    ZABD_ASSERT(!own.zxid || !own.awaits_archive);
    participation_ = Participation::kActive;
    state_ = PeerState::kLooking;
    ranking_.begin(now);
    stands_from_ = own.yields_for > Millis(0) ? std::optional(now + own.yields_for) : std::nullopt;
    ranking_.note(self_, {.has_disk_space = !own.disk_full,
                          .priority = stands_from_ ? std::uint8_t{0} : own.priority,
                          .remoteness = own.remoteness});
    established_ = false;
    tally_.begin_round();
    eligibility_ = own.zxid ? Eligibility::kHistory : Eligibility::kNone;
    begun_ = own;
    peer_timelines_.begin(own.identity, own.current_epoch, own.has_records || own.zxid.value_or(Zxid{}) != Zxid{},
                          own.archived);
    bootstrap_.begin(now);
    decide_at_.reset();
    successor_.reset();
    begun_at_ = now;
    own_ = membership_.votes(self_) ? own_vote() : Vote{};
    if (own.designated && own.zxid && membership_.may_lead(*own.designated))
        return decide({number(*own.designated), static_cast<std::int64_t>(own.zxid->value), own.current_epoch});
    if (own.successor && own.zxid && membership_.votes(self_) && membership_.may_lead(*own.successor))
        successor_ = {*own.successor, now + kSuccessorTime};
    vote_ = first_choice();
    if (counted()) tally_.count(self_, {vote_, tally_.round(), PeerState::kLooking});
    send_pause_ = kSendPauseFirst;
    send_at_ = now + send_pause_;
    send_to_all(out);
    update_eligibility(now, out);
    look_for_quorum(now);
}

Vote Election::own_vote() const {
    const auto with = [&](Zxid last) {
        return Vote{number(self_), static_cast<std::int64_t>(last.value), begun_.current_epoch};
    };
    if (begun_.zxid) return with(*begun_.zxid);
    if (eligibility_ == Eligibility::kNew) return with(Zxid{});
    if (eligibility_ == Eligibility::kCopies) return with(begun_.copy.value());
    return {number(self_), -1, std::max<Epoch>(begun_.current_epoch, begun_.copy || begun_.awaits_archive ? 1 : 0)};
}

/// Do other voters count our vote?
bool Election::counted() const {
    if (!membership_.votes(self_) || eligibility_ == Eligibility::kNone || vote_.zxid < 0) return false;
    return eligibility_ != Eligibility::kSupports || vote_.leader != number(self_);
}

void Election::set_members(const Configuration& members) {
    reconfigurable_ = true;
    membership_ = members.membership;
    config_text_ = members.text;
    if (state_ == PeerState::kFollowing || state_ == PeerState::kObserving)
        state_ = membership_.votes(self_) ? PeerState::kFollowing : PeerState::kObserving;
}

void Election::leave() {
    participation_ = Participation::kLeft;
    state_ = PeerState::kLooking;
    vote_ = {};
    successor_.reset();  // else the loss of its link would bring back a vote of the round that we have left
}

void Election::abstain(std::vector<Output>& out) {
    participation_ = Participation::kAbstains;
    if (membership_.votes(self_)) send_to_all(out);
}

void Election::on(Instant now, const ElectionMessage& message, std::vector<Output>& out) {
    availability_.note_activity(message.from);
    bootstrap_.note_data(message);
    if (!reconfigurable_) peer_members_.on(now, message, config_text_);
    const auto& received = message.notification;
    const auto extension = received.zabd.value_or(wire::NotificationExtension{});
    if (membership_.votes(message.from))
        ranking_.note(message.from, {.has_disk_space = !extension.disk_full,
                                     .priority = extension.priority,
                                     .remoteness = extension.remoteness});
    if (received == data_notice()) {
        if (membership_.votes(message.from)) availability_.note_data_notice(message.from);
        return;
    }
    if (received.state == PeerState::kLooking && received.leader == wire::kNoVote && membership_.votes(message.from)) {
        if (wire::readable_server_lines(received.config).observers().contains(message.from))
            return availability_.note_misconfigured(message.from);
        extension.asks ? availability_.note_yields(message.from) : availability_.note_abstains(message.from);
        tally_.withdraw(message.from);
        return look_for_quorum(now);  // no answer: two voters that abstain would answer each other for ever
    }
    if (participation_ != Participation::kLeft) answer(message, out);
    if (!admissible(message)) {
        if (membership_.votes(message.from)) availability_.note_misconfigured(message.from);
        return;
    }
    if (participation_ != Participation::kActive) return;
    if (wants_votes(received)) tally_.note_looking(message.from, received);
    bootstrap_.on(now, message);
    const bool is_candidate =
        takes_part() && received.state == PeerState::kLooking && received.leader == number(message.from);
    if (peer_timelines_.foreign(message.from) || (is_candidate && !peer_timelines_.may_elect(vote_of(received), own_)))
        peer_timelines_.report(now, message.from, out);
    if (!looking()) return check_superseded(message);
    const bool leads = received.state == PeerState::kLeading && received.leader == number(message.from);
    if (leads && reconfigurable_ && !membership_.may_lead(self_) && peer_timelines_.may_lead(message.from))
        return decide(vote_of(received));
    // Its quorum may not be enough without us: the members are changing, or a follower's disk hangs.
    const bool is_rival = now - begun_at_ <= kRivalTime && !is_newer(vote_of(received), own_);
    const bool concedes = reconfigurable_ || (eligibility_ == Eligibility::kHistory && !is_rival);
    if (leads && concedes && std::pair(received.leader, received.round) != last_winner_)
        tally_.note_settled(message.from, {vote_of(received), received.round, received.state});
    update_eligibility(now, out);
    if (wants_votes(received)) {
        if (takes_part()) handle_looking(now, message, out);
        reconsider(now, out);
        look_for_quorum(now);
    } else if (received.state != PeerState::kObserving) {
        handle_settled(message.from, {vote_of(received), received.round, received.state});
    }
}

bool Election::admissible(const ElectionMessage& message) const {
    const auto leader = server_id(message.notification.leader);
    return membership_.votes(message.from) && leader && membership_.votes(*leader);
}

/// The vote of a voter without a history does not count, but its round does: it can support only a vote of that round.
void Election::handle_looking(Instant now, const ElectionMessage& message, std::vector<Output>& out) {
    ZABD_ASSERT(looking());
    ZABD_ASSERT(takes_part());
    const auto& received = message.notification;
    if (received.round < tally_.round()) return;
    const bool newer_round = received.round > tally_.round();
    if (newer_round) {
        tally_.join_round(received.round);
        vote_ = own_;
    }
    if (received.zxid != -1) tally_.count(message.from, {vote_of(received), received.round, PeerState::kLooking});
    if (newer_round) change_vote(now, best_vote(), out);
}

/// Our vote until we hear a better one. For our successor we use the vote that it sends itself, once we have it.
Vote Election::first_choice() const {
    // The other voters of a new ensemble must still hear that we are empty.
    if (yields()) return eligibility_ == Eligibility::kNew ? Vote{own_.leader, -1, own_.epoch} : Vote{};
    if (!successor_) return own_;
    ZABD_ASSERT(eligibility_ == Eligibility::kHistory);  // we vouch for its history with ours
    const auto server = number(successor_->server);
    const auto heard = tally_.votes().find(successor_->server);
    const bool votes_for_itself = heard != tally_.votes().end() && heard->second.state == PeerState::kLooking &&
                                  heard->second.vote.leader == server;
    return votes_for_itself ? heard->second.vote : Vote{server, own_.zxid, own_.epoch};
}

void Election::drop_successor(Instant now, std::vector<Output>& out) {
    successor_.reset();
    if (!looking()) return;
    reconsider(now, out);
}

/// The best vote for a server that we hear ourselves in this round. A server that cannot reach its voters could be
/// elected, but not lead them (hazard Z-56).
Vote Election::best_vote() const {
    auto best = first_choice();
    for (const auto& [from, heard] : tally_.votes()) {
        if (successor_ && from == self_) continue;  // our vote from before we heard our successor
        if (heard.state != PeerState::kLooking || !ranking_.beats(heard.vote, best)) continue;
        if (!peer_timelines_.may_elect(heard.vote, own_)) continue;
        const auto leader = *server_id(heard.vote.leader);
        if (yields() && (leader == self_ || is_newer(own_, heard.vote))) continue;
        if (leader == self_ || (tally_.looked_in(leader) == tally_.round() && !refused(leader))) best = heard.vote;
    }
    return best;
}

/// Whether we refuse the candidate, or so many voters of this round do that the rest are not a quorum.
bool Election::refused(ServerId candidate) const {
    std::set voters{self_};
    for (const auto& [voter, heard] : tally_.votes()) voters.insert(voter);
    if (std::erase_if(voters, [&](ServerId voter) { return peer_timelines_.refuses(voter, candidate); }) == 0)
        return false;
    if (!voters.contains(self_)) return true;
    // The promise of a voter without a history counts only if all voters give theirs.
    std::erase_if(voters, [&](ServerId voter) { return peer_timelines_.branch_of(voter) == nullptr; });
    return !membership_.has_quorum(voters);
}

void Election::handle_settled(ServerId from, const PeerVote& peer) {
    ZABD_ASSERT(looking());
    if (peer.round == tally_.round()) {
        tally_.count(from, peer);
        if (quorum_agrees(Tally::Among::kRound, peer)) return decide(peer.vote);
    }
    tally_.note_settled(from, peer);
    if (!quorum_agrees(Tally::Among::kSettled, peer)) return;
    tally_.adopt_round(peer.round);
    decide(peer.vote);
}

/// Do a quorum and the leader itself agree with this voter?
bool Election::quorum_agrees(Tally::Among among, const PeerVote& peer) const {
    const auto leader = *server_id(peer.vote.leader);
    return peer_members_.elect(tally_.agreeing(among, peer), leader) && leader_agrees(among, peer) &&
           peer_timelines_.may_lead(leader);
}

/// The server that we elected may have been too late, so that a quorum follows another one.
void Election::check_superseded(const ElectionMessage& message) {
    ZABD_ASSERT(!looking());
    const auto& received = message.notification;
    if (received.state != PeerState::kFollowing && received.state != PeerState::kLeading) return;
    const PeerVote peer{vote_of(received), received.round, received.state};
    tally_.note_settled(message.from, peer);
    const bool another = peer.vote.leader != vote_.leader && peer.vote.leader != number(self_);
    if (another && quorum_agrees(Tally::Among::kSettled, peer)) superseded_ = true;
}

/// A leader counts only if it says itself that it leads. It may be dead, and its followers may not have noticed yet.
bool Election::leader_agrees(Tally::Among among, const PeerVote& peer) const {
    // The others may have elected us in this round before we know it. Votes from before we lost our history are void.
    if (peer.vote.leader == number(self_)) return peer.round == tally_.round() && counted();
    return tally_.says_it_leads(among, *server_id(peer.vote.leader));
}

// --- without a history -----------------------------------------------------------------------------------------------

void Election::update_eligibility(Instant now, std::vector<Output>& out) {
    using enum Bootstrap::Verdict;
    if (eligibility_ == Eligibility::kHistory || begun_.awaits_archive || !looking() || !membership_.votes(self_))
        return;
    if (eligibility_ == Eligibility::kNew) {
        if (!bootstrap_.may_be_new()) set_eligibility(now, Eligibility::kNone, out);
        return;
    }
    const bool no_hints = begun_.earlier_data.empty() && bootstrap_.with_earlier_data().empty();
    const bool may_found = begun_.disk_is_new && autocreate_ && no_hints;
    // A voter that has only promised the first epoch has no history, but stands. Hints must stop that founding too.
    const bool may_support = begun_.copy || (begun_.current_epoch == 0 && (no_hints || bootstrap_.history_exists()) &&
                                             (autocreate_ || bootstrap_.restored_voter_waits()));
    const auto verdict = bootstrap_.judge(now, availability_.unreachable(),
                                          begun_.copy ? kCopies
                                          : may_found ? kNew
                                                      : kSupport);
    const auto eligibility = verdict == kNew                      ? Eligibility::kNew
                             : verdict == kCopies                 ? Eligibility::kCopies
                             : verdict == kSupport && may_support ? Eligibility::kSupports
                                                                  : Eligibility::kNone;
    if (eligibility != eligibility_) set_eligibility(now, eligibility, out);
}

void Election::set_eligibility(Instant now, Eligibility eligibility, std::vector<Output>& out) {
    // Only a leader gives us a history, and within a round we lose none.
    ZABD_ASSERT(eligibility_ != Eligibility::kHistory);
    ZABD_ASSERT(eligibility != Eligibility::kHistory);
    ZABD_ASSERT(membership_.votes(self_));
    eligibility_ = eligibility;
    successor_.reset();
    tally_.clear_votes();
    own_ = own_vote();
    change_vote(now, first_choice(), out);
    if (!takes_part()) return;
    for (const auto& [voter, message] : bootstrap_.messages()) {
        const auto& received = message.notification;
        if (received.state != PeerState::kLooking || received.zxid == -1) continue;
        if (eligibility == Eligibility::kNew) epoch_reported_ = std::max(epoch_reported_, epoch_in(received));
        handle_looking(now, message, out);
    }
    reconsider(now, out);
}

// --- decision --------------------------------------------------------------------------------------------------------

void Election::reconsider(Instant now, std::vector<Output>& out) {
    ranking_.set_unlisted(peer_members_.unlisted(now - kVoteLifetime));
    if (const auto best = best_vote(); takes_part() && best != vote_) change_vote(now, best, out);
}

void Election::change_vote(Instant now, const Vote& vote, std::vector<Output>& out) {
    ZABD_ASSERT(looking());  // a decision stands until the next round
    vote_ = vote;
    if (vote.zxid < 0) tally_.withdraw(self_);
    if (counted()) tally_.count(self_, {vote_, tally_.round(), PeerState::kLooking});
    if (decide_at_) decide_at_ = now + kFinalizeWait;
    send_to_all(out);
}

void Election::look_for_quorum(Instant now) {
    if (!looking() || participation_ != Participation::kActive) return;
    auto servers = tally_.voters_for(vote_);
    if (vote_.leader == number(self_) && (eligibility_ == Eligibility::kSupports || !peer_timelines_.may_lead(self_)))
        servers.clear();
    if (!peer_members_.elect(servers, server_id(vote_.leader).value_or(self_))) return decide_at_.reset();
    if (all_heard()) return decide(vote_);
    if (!decide_at_) decide_at_ = now + kFinalizeWait;
}

bool Election::all_heard() const {
    return std::ranges::all_of(membership_.voters(), [&](ServerId voter) {
        return voter == self_ || tally_.votes().contains(voter) || availability_.unavailable(voter);
    });
}

void Election::decide(const Vote& vote) {
    ZABD_ASSERT(looking());
    ZABD_ASSERT(server_id(vote.leader));
    vote_ = vote;
    last_winner_ = {vote.leader, tally_.round()};
    decide_at_.reset();
    tally_.clear_settled();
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
        const bool back = availability_.link_up(link.peer);
        // What we sent last may have been lost with the old link.
        if (back && looking()) out.emplace_back(SendNotification{{link.peer}, notification()});
    } else {
        availability_.link_down(link.peer);
        if (successor_ && successor_->server == link.peer) drop_successor(now, out);
        look_for_quorum(now);
    }
}

void Election::tick(Instant now, std::vector<Output>& out) {
    if (!looking()) return;
    update_eligibility(now, out);
    forget_silent_voters(now, out);
    if (successor_ && now >= successor_->until) drop_successor(now, out);
    if (stands_from_ && now >= *stands_from_ && !decide_at_) {
        stands_from_.reset();
        reconsider(now, out);
    }
    if (ranking_.expire(now) || ranking_.set_unlisted(peer_members_.unlisted(now - kVoteLifetime)))
        reconsider(now, out);
    look_for_quorum(now);
    if (looking() && decide_at_ && now >= *decide_at_) return decide(vote_);
    if (!looking() || now < send_at_) return;
    send_to_all(out);
    send_pause_ = std::min(send_pause_ * 2, kSendPauseMax);
    send_at_ = now + send_pause_;
}

/// Drops the votes of silent zabd servers. Otherwise we might keep voting for a candidate that died before the others
/// heard it, and that they will never vote for.
void Election::forget_silent_voters(Instant now, std::vector<Output>& out) {
    bool forgotten = false;
    for (const auto voter : tally_.candidates()) {
        const bool zabd = bootstrap_.messages().at(voter).notification.zabd.has_value();
        if (!zabd || bootstrap_.silent_for(now, voter) <= kVoteLifetime) continue;
        tally_.forget(voter);
        forgotten = true;
    }
    if (forgotten) reconsider(now, out);
}

// --- what we send ----------------------------------------------------------------------------------------------------

void Election::answer(const ElectionMessage& message, std::vector<Output>& out) const {
    const auto& received = message.notification;
    // Observers do not answer: their vote counts nowhere, and two observers would answer each other for ever.
    if (received.state != PeerState::kLooking || !membership_.votes(self_)) return;
    if (looking() && peer_members_.omits_us(message.from)) return;  // it would answer each answer, as to any outsider
    if (looking() && membership_.observers().contains(message.from)) return;  // likewise, if it was promoted
    const bool outsider = !membership_.votes(message.from);
    const bool behind = looking() && received.round < tally_.round();
    // When we sent our vote, this voter may still have been following a leader and ignored it. It must hear us in this
    // round even if it agrees with us, or it would wait for our vote.
    const bool first = admissible(message) && tally_.looked_in(message.from) != received.round;
    const bool unaware = looking() && received.round == tally_.round() && takes_part() && received.zxid != -1 &&
                         (first || ranking_.beats(vote_, vote_of(received)));
    if (outsider || behind || unaware || !looking()) out.emplace_back(SendNotification{{message.from}, notification()});
}

void Election::send_to_all(std::vector<Output>& out) const {
    auto ours = notification();
    ours.zabd->asks = participation_ == Participation::kActive && yields();  // without a vote, we would get no answer
    auto others = other_voters();
    // An observer's machine may have data that we lack, or our successor.
    if (membership_.votes(self_))
        others.insert(others.end(), membership_.observers().begin(), membership_.observers().end());
    if (!others.empty()) out.emplace_back(SendNotification{std::move(others), std::move(ours)});
}

Notification Election::notification() const {
    const auto preference = ranking_.preference_of(self_);
    const auto& identity = peer_timelines_.identity();
    return {.state = state_,
            .leader = vote_.leader,
            .zxid = vote_.zxid,
            .round = tally_.round(),
            .epoch = vote_.epoch,
            .version = 2,
            .config = established_ && !lines_in_use_.empty() ? lines_in_use_ : config_text_,
            .zabd = wire::NotificationExtension{.ensemble = identity.ensemble,
                                                .established = established_,
                                                .disk_full = !preference.has_disk_space,
                                                .priority = preference.priority,
                                                .history = identity.history_id,
                                                .branch = identity.branch,
                                                .restored = identity.restored,
                                                .earlier_data = !established_ && !begun_.earlier_data.empty(),
                                                .copied = !established_ && begun_.copy.has_value(),
                                                .remoteness = preference.remoteness}};
}

// --- for the operator ------------------------------------------------------------------------------------------------

void Election::established(Epoch epoch, const HistoryIdentity& identity) {
    vote_.epoch = epoch;
    peer_timelines_.established(identity, epoch);
    established_ = true;
}

std::string Election::why_not_followed() const {
    return established_ ? "" : availability_.why_not_followed(config_text_) + peer_timelines_.why_blocked();
}

std::optional<ServerId> Election::omitted_by() const {
    for (const auto& [server, message] : bootstrap_.messages()) {
        const auto& received = message.notification;
        if (received.state != PeerState::kLeading || !received.zabd || !received.zabd->established) continue;
        const auto members = wire::readable_server_lines(received.config).servers;
        if (!members.empty() && !members.contains(self_)) return server;
    }
    return std::nullopt;
}

std::string Election::why_not_counted() const {
    const std::string until = ", so its vote does not count until it has synchronised with a leader";
    if (begun_.copy) return " This server's data are a file copy" + until + ", or all voters are running on copies.";
    if (!begun_.disk_is_new)
        return " This server has lost its history" + until + "." + availability_.why_not_new(config_text_);
    auto text = " This server is empty" + until + "." + availability_.why_not_new(config_text_);
    if (bootstrap_.history_exists()) return text;
    if (!begun_.earlier_data.empty()) return text + " " + begun_.earlier_data;
    if (!bootstrap_.may_be_new()) return text;
    return text +
           (autocreate_ ? " A new ensemble begins when all its voters are running." : " It has db.autocreate=false.") +
           " If the ensemble has had data, start a member that has them, or use zabd restore. Only if it is new, "
           "create the file initialize in the dataDir of a quorum, and start these again.";
}

std::string Election::why_no_leader(Instant now) const {
    if (begun_.awaits_archive) return "no leader yet: this server reads its archive, and then votes.";
    auto text = availability_.why_no_leader(now, config_text_);
    if (membership_.votes(self_) && own_.zxid == -1) text += why_not_counted();
    auto able = availability_.heard_with_history(now);
    if (own_.zxid >= 0) able.insert(self_);
    const bool has_survivor = peer_timelines_.identity().key != 0 || bootstrap_.history_exists();
    const bool recovered = peer_timelines_.identity().unused || bootstrap_.restored_voter_waits();
    if (has_survivor && (!recovered || begun_.copy) && !membership_.has_quorum(able))
        text += " Only if a quorum has lost its data for good, run zabd recover on the best survivor.";
    if (!begun_.earlier_data.empty() && bootstrap_.history_exists() && able.empty())
        text += " If none has data, use zabd restore.";
    if (peer_timelines_.identity().unused && !membership_.votes(self_) && able.empty())
        text += " If only this observer has the recovered data, make it a voter in every zoo.cfg.";
    if (peer_timelines_.identity().unused && membership_.votes(self_))
        text +=
            " The other voters need the same restore, or else the server lines of this one and no data: stop them, and "
            "move zabd/ out of their dataDir and dataLogDir.";
    return text + peer_timelines_.why_blocked();
}

}  // namespace zabd::zab
