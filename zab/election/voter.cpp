#include "zab/election/voter.hpp"

#include "base/assert.hpp"
#include "wire/server_lines.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/unserved_report.hpp"

#include <utility>

namespace zabd::zab {
namespace {

/// How long our disk may keep us from an election before we tell the others.
constexpr Millis kVotePatience{100};
/// How long a designated leader waits for its disk and for a quorum, before an election decides.
constexpr Millis kDesignatedPatience{2000};
constexpr Millis kTellPause{100};  // between two answers to servers that know older members

}  // namespace

Voter::Voter(Replica& replica)
    : replica_(replica),
      election_(replica.options().self, replica.options().membership, replica.options().config_text,
                replica.options().may_form_ensemble, replica.options().archived) {}

void Voter::tick(Instant now, Outputs& out) {
    if (looking()) election_.tick(now, out);
}

void Voter::tell(std::vector<ServerId> to, Remarks remarks, Outputs& out) const {
    auto state = election_.notification();
    state.zabd->misses_leader = remarks.misses_leader;
    state.zabd->asks = remarks.asks;
    out.emplace_back(SendNotification{std::move(to), std::move(state)});
}

// --- rounds and roles ------------------------------------------------------------------------------------------------

std::optional<ServerId> Voter::elect(Instant now, Outputs& out) {
    ZABD_ASSERT(!has_role());
    if (!looking() && now >= look_again_at_.value_or(now) && replica_.settled()) begin_round(now, out);
    const auto winner = looking() ? election_.winner() : std::nullopt;
    if (!winner) return std::nullopt;
    phase_ = Phase::kInRole;
    attempts_.begin(now);
    // A lost disk may have held a promise that established an epoch, even if nothing was ever logged in that epoch.
    replica_.note_epoch(election_.epoch_reported());
    return winner;
}

void Voter::begin_round(Instant now, Outputs& out) {
    const auto& state = replica_.hard_state();
    const auto last = replica_.history().last();
    ZABD_ASSERT(replica_.durable() == last);
    phase_ = Phase::kLooking;
    abstains_ = false;
    const auto heirs = std::exchange(heirs_, {});
    std::optional<Zxid> zxid;
    if (!no_history()) zxid = last;
    election_.begin(now,
                    {.zxid = zxid,
                     .current_epoch = replica_.epoch_in_votes(),
                     .successor = heirs.successor,
                     .disk_is_new = state.accepted_epoch == 0 && last == Zxid{},
                     .identity = replica_.identity(),
                     .disk_full = replica_.disk().full(),
                     .priority = replica_.options().priority,
                     .designated = heirs.designated},
                    out);
}

void Voter::leave_round() {
    ZABD_ASSERT(!has_role());
    if (std::exchange(phase_, Phase::kPausing) == Phase::kLooking) election_.leave();
}

void Voter::serve(Epoch epoch) {
    ZABD_ASSERT(!looking());
    attempts_.serves(epoch);
    election_.established(epoch, replica_.identity());
}

void Voter::announce_identity() {
    ZABD_ASSERT(!looking());
    election_.established(replica_.hard_state().current_epoch, replica_.identity());
}

void Voter::end_role(Instant now, const Heirs& heirs) {
    ZABD_ASSERT(!looking());
    ZABD_ASSERT(heirs.successor != replica_.options().self);
    phase_ = Phase::kPausing;
    heirs_ = heirs;
    designated_until_ = heirs.designated ? std::optional(now + kDesignatedPatience) : std::nullopt;
    election_.leave();
    look_again_at_ = attempts_.end(now);
}

bool Voter::designation_expires(Instant now) {
    if (!designated_until_ || now < *designated_until_) return false;
    designated_until_.reset();
    heirs_.designated.reset();
    return true;
}

bool Voter::abstain_if_late(Instant now, Outputs& out) {
    if (phase_ != Phase::kPausing || abstains_ || heirs_.designated) return false;
    if (!look_again_at_ || now < *look_again_at_ + kVotePatience) return false;
    abstains_ = true;
    election_.abstain(out);
    return true;
}

void Voter::withdraw(Outputs& out) {
    leave_round();
    if (!std::exchange(abstains_, true)) election_.abstain(out);
}

bool Voter::no_history() const {
    const auto& state = replica_.hard_state();
    return (!state.has_history && !founder(state)) || replica_.unfinished();
}

std::string Voter::why_no_leader(Instant now) const {
    ZABD_ASSERT(!has_role());
    if (!looking() && !replica_.settled())
        return "no leader yet: our disk has not finished a write for " + seconds_text(replica_.stalled()) +
               ", and until then this server cannot vote.";
    return election_.why_no_leader(now);
}

// --- the members -----------------------------------------------------------------------------------------------------

bool Voter::follow_members() {
    const auto& members = replica_.members().committed();
    if (replica_.members().fixed() || members_version_ == members.version()) return false;
    ZABD_ASSERT(members_version_ < members.version());
    members_version_ = members.version();
    election_.set_members(members);
    return true;
}

bool Voter::corrects(Instant now, const wire::Notification& said) {
    if (phase_ == Phase::kPausing || now < correct_at_) return false;
    if (wire::version_in(said.config) >= replica_.members().committed().version()) return false;
    correct_at_ = now + kTellPause;
    return true;
}

std::optional<Configuration> Voter::newer_members(const wire::Notification& said) const {
    const auto theirs = wire::version_in(said.config);
    if (theirs <= replica_.members().committed().version()) return std::nullopt;
    if (replica_.history().last() != Zxid{} &&
        kinship(replica_.identity(), replica_.hard_state().current_epoch, said) != Kinship::kSame)
        return std::nullopt;
    auto members = Configuration::parse(said.config);
    if (!members || members->version() != theirs) return std::nullopt;
    return std::move(*members);
}

void Voter::learn(Instant now, Configuration members, Outputs& out) {
    ZABD_ASSERT(members.version() > replica_.members().committed().version());
    leave_round();
    look_again_at_ = now;
    replica_.members().learn(std::move(members));
    replica_.save_members(out);
}

}  // namespace zabd::zab
