#include "zab/ensemble_id.hpp"

#include "wire/ensemble_key.hpp"
#include "zab/branches.hpp"

#include <algorithm>

namespace zabd::zab {
namespace {

constexpr std::uint64_t kLegacyEnsemble = 1;  // any ensemble whose key has no mark

bool has_known_history(const HardState& state, Zxid last) {
    // The log comes from a leader that was lost before we had its whole history and its key. We acknowledged nothing of
    // it, so nothing can be lost.
    if (is_founder(state)) return last == Zxid{};
    return state.has_history;
}

std::uint64_t number_in_key(const HardState& state) {
    return std::max(wire::key_number(state.secret), kLegacyEnsemble + 1);
}

template <class Id>
bool known_to_differ(Id one, Id other) {
    return one != Id{} && other != Id{} && one != other;
}

/// For the case that only one of the two has an ensemble's number.
bool foreign_without_number(const HistoryIdentity& own, std::int64_t epoch, const wire::Notification& received) {
    const auto other = received.zabd ? received.zabd->ensemble : 0;
    // The peer was never in a mixed ensemble, but we were. So we belong to its ensemble only if we have its key.
    if (other > kLegacyEnsemble && own.key != 0 && own.key != other) return true;
    if (epoch <= 0 || received.epoch <= 0 || received.zxid < 0) return false;
    return (own.ensemble == 0 ? received.epoch - epoch : epoch - received.epoch) > kRestoreEpochGap;
}

}  // namespace

std::uint64_t ensemble_id(const HardState& state, Zxid last) {
    if (!has_known_history(state, last) || state.mixed_until != Zxid{}) return 0;
    return wire::ensemble_number(state.secret) ? number_in_key(state) : kLegacyEnsemble;
}

Lineage lineage_of(const HardState& state, Zxid last) {
    if (!state.has_history) return {};
    auto lineage = state.lineage;
    if (const auto number = ensemble_id(state, last); lineage.id == HistoryId::kNone && number > kLegacyEnsemble)
        lineage.id = static_cast<HistoryId>(number);
    return lineage;
}

HistoryId id_to_assign(const HardState& state, Zxid last) {
    if (!state.has_history || state.mixed() || lineage_of(state, last).id != HistoryId::kNone) return HistoryId::kNone;
    return static_cast<HistoryId>(number_in_key(state));
}

std::int64_t reported_id(const HardState& state) {
    if (state.lineage.id != HistoryId::kNone) return static_cast<std::int64_t>(state.lineage.id);
    return static_cast<std::int64_t>(wire::ensemble_number(state.secret).value_or(0));
}

bool known_as(const HardState& state, std::int64_t id) {
    const auto own = reported_id(state);
    return id == own || (own == 0 && id == static_cast<std::int64_t>(wire::key_number(state.secret)));
}

void adopt_identity(HardState& state, const ClusterSecret& key, const Lineage& leaders) {
    // A leader without an id is about to name the history as we did.
    if (leaders.id != HistoryId::kNone || !wire::of_one_ensemble(state.secret, key)) state.lineage = leaders;
    state.secret = key;
}

HistoryIdentity identity_of(const HardState& state, Zxid last) {
    if (!has_known_history(state, last)) return {};
    return {.ensemble = ensemble_id(state, last),
            .history_id = state.lineage.id,
            .key = number_in_key(state),
            .unused = state.lineage.unused(last),
            .restored = state.lineage.restored()};
}

HistoryMatch match_history(const HistoryIdentity& own, std::int64_t epoch, const wire::Notification& received) {
    const auto other = received.zabd.value_or(wire::NotificationExtension{});
    if (const auto relation = compare(own.branch, other.branch); relation != Relation::kUnknown)
        return relation == Relation::kForked ? HistoryMatch::kForeign : HistoryMatch::kSame;
    if (foreign(own, {.ensemble = other.ensemble, .history_id = other.history}))
        return own.unused && own.ensemble == other.ensemble ? HistoryMatch::kSibling : HistoryMatch::kForeign;
    if (own.history_id != HistoryId::kNone && own.history_id == other.history) return HistoryMatch::kSame;
    const bool one_has_number = (own.ensemble == 0) != (other.ensemble == 0);
    return one_has_number && foreign_without_number(own, epoch, received) ? HistoryMatch::kForeign
                                                                          : HistoryMatch::kSame;
}

bool foreign(const HistoryIdentity& one, const HistoryIdentity& other) {
    return known_to_differ(one.ensemble, other.ensemble) || known_to_differ(one.history_id, other.history_id);
}

bool is_founder(const HardState& state) {
    return !state.has_history && state.current_epoch == 0 && wire::ensemble_number(state.secret);
}

}  // namespace zabd::zab
