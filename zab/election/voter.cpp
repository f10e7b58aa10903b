#include "zab/election/voter.hpp"

#include "base/assert.hpp"
#include "wire/server_lines.hpp"
#include "zab/ensemble_id.hpp"

#include <utility>

namespace zabd::zab {
namespace {

/// How long our disk may keep us from an election before we tell the others.
constexpr Millis kAbstainAfter{100};
/// How long a designated leader waits for its disk and for a quorum, before an election decides.
constexpr Millis kDesignationTimeout{2000};
/// Long enough for several candidates to fail one after the other.
constexpr Millis kFailureMemory{10'000};
constexpr Millis kYieldTime{700};           // for another candidate to be heard and elected
constexpr Millis kCorrectionInterval{100};  // between two answers to servers that know older members

}  // namespace

Voter::Voter(const Replica& replica, const Evidence& evidence, const RoundTrips& round_trips)
    : replica_(replica),
      evidence_(evidence),
      round_trips_(round_trips),
      election_(replica.options().self, replica.options().membership, replica.options().config_text,
                replica.options().autocreate) {}

void Voter::tick(Instant now, Outputs& out) {
    if (looking()) election_.tick(now, out);
}

void Voter::notify(std::vector<ServerId> to, NotificationFlags flags, Outputs& out) const {
    auto state = election_.notification();
    state.zabd->misses_leader = flags.misses_leader;
    state.zabd->asks = flags.asks;
    out.emplace_back(SendNotification{std::move(to), std::move(state)});
}

// --- rounds and roles ------------------------------------------------------------------------------------------------

std::optional<ServerId> Voter::elect(Instant now, Outputs& out) {
    ZABD_ASSERT(!has_role());
    if (looking() && !election_.winner() && evidence_revision_ != evidence_.revision()) leave_round();
    if (!looking() && now >= look_again_at_.value_or(now) && disk_ready()) begin_round(now, out);
    const auto winner = looking() ? election_.winner() : std::nullopt;
    if (!winner) return std::nullopt;
    phase_ = Phase::kInRole;
    backoff_.begin(now);
    yield_time_ = kYieldTime / 2;  // if this winner fails too, we stand before it
    return winner;
}

void Voter::begin_round(Instant now, Outputs& out) {
    ZABD_ASSERT(phase_ == Phase::kPausing);
    ZABD_ASSERT(replica_.settled());  // our vote promises a history that survives a power cut
    const auto& state = replica_.hard_state();
    const auto last = replica_.history().last();
    ZABD_ASSERT(replica_.durable() == last);
    phase_ = Phase::kLooking;
    abstains_ = false;
    const auto next_leader = std::exchange(next_leader_, {});
    std::optional<Zxid> zxid;
    const bool awaits_archive = evidence_.awaits_archive();
    if (!replica_.proves_nothing() && !awaits_archive) zxid = last;
    evidence_revision_ = evidence_.revision();
    const auto remoteness = round_trips_.remoteness_in_votes(replica_.options().self,
                                                             replica_.members().committed().membership, state.mixed());
    election_.begin(now,
                    {.zxid = zxid,
                     .current_epoch = replica_.epoch_in_votes(),
                     .successor = next_leader.successor,
                     .disk_is_new = state.accepted_epoch == 0 && last == Zxid{},
                     .identity = replica_.identity(),
                     .disk_full = replica_.disk().full(),
                     .priority = replica_.options().priority,
                     .designated = next_leader.designated,
                     .yields_for = now < yields_until_ ? yield_time_ : Millis(0),
                     .remoteness = remoteness,
                     .has_records = replica_.identity().branch.last != Zxid{},
                     .copy = replica_.holds_copy() && !awaits_archive ? std::optional(last) : std::nullopt,
                     .awaits_archive = awaits_archive,
                     .earlier_data = evidence_.earlier_data(),
                     .archived = evidence_.ends()},
                    out);
}

void Voter::leave_round() {
    ZABD_ASSERT(!has_role());
    if (std::exchange(phase_, Phase::kPausing) == Phase::kLooking) election_.leave();
}

void Voter::serve(Epoch epoch) {
    ZABD_ASSERT(!looking());
    backoff_.serves(epoch);
    yields_until_.reset();
    if (replica_.members().fixed()) election_.set_lines_in_use(replica_.members().announcement());
    election_.established(epoch, replica_.identity());
}

void Voter::announce_identity() {
    ZABD_ASSERT(!looking());
    election_.established(replica_.hard_state().current_epoch, replica_.identity());
}

void Voter::end_role(Instant now, const NextLeader& next_leader) {
    ZABD_ASSERT(!looking());
    ZABD_ASSERT(next_leader.successor != replica_.options().self);
    phase_ = Phase::kPausing;
    next_leader_ = next_leader;
    designated_until_ = next_leader.designated ? std::optional(now + kDesignationTimeout) : std::nullopt;
    election_.leave();
    look_again_at_ = backoff_.end(now);
}

void Voter::note_failed_candidacy(Instant now) {
    ZABD_ASSERT(has_role());
    yields_until_ = now + kFailureMemory;
    yield_time_ = kYieldTime;
}

bool Voter::designation_expires(Instant now) {
    if (!designated_until_ || now < *designated_until_) return false;
    designated_until_.reset();
    next_leader_.designated.reset();
    return true;
}

bool Voter::abstain_if_late(Instant now, Outputs& out) {
    if (phase_ != Phase::kPausing || abstains_ || next_leader_.designated) return false;
    if (!look_again_at_ || now < *look_again_at_ + kAbstainAfter) return false;
    abstains_ = true;
    election_.abstain(out);
    return true;
}

void Voter::withdraw(Outputs& out) {
    leave_round();
    if (!std::exchange(abstains_, true)) election_.abstain(out);
}

std::string Voter::why_no_leader(Instant now) const {
    ZABD_ASSERT(!has_role());
    if (looking() || disk_ready()) return election_.why_no_leader(now);
    const auto stall = stall_text(replica_.stalled());
    if (stall.empty()) return "no leader yet: this server is writing to its disk, and then votes.";
    return "no leader yet: " + stall + ", and until then this server cannot vote.";
}

// --- the members -----------------------------------------------------------------------------------------------------

bool Voter::update_members() {
    const auto& members = replica_.members().committed();
    if (replica_.members().fixed() || members_version_ == members.version()) return false;
    ZABD_ASSERT(!looking());  // a round has one membership
    ZABD_ASSERT(members_version_ < members.version());
    members_version_ = members.version();
    election_.set_members(members);
    return true;
}

bool Voter::correction_due(Instant now, const wire::Notification& received) {
    if (phase_ == Phase::kPausing || now < correct_at_) return false;
    if (wire::version_in(received.config) >= replica_.members().committed().version()) return false;
    correct_at_ = now + kCorrectionInterval;
    return true;
}

std::optional<Configuration> Voter::newer_members(const wire::Notification& received) const {
    const auto theirs = wire::version_in(received.config);
    if (theirs <= replica_.members().committed().version()) return std::nullopt;
    if (replica_.history().last() != Zxid{} &&
        match_history(replica_.identity(), replica_.hard_state().current_epoch, received) != HistoryMatch::kSame)
        return std::nullopt;
    auto members = Configuration::parse(received.config);
    if (!members || members->version() != theirs) return std::nullopt;
    return std::move(*members);
}

void Voter::look_again(Instant now) {
    leave_round();
    look_again_at_ = now;
}

}  // namespace zabd::zab
