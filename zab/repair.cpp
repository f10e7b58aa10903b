#include "zab/repair.hpp"

#include "base/assert.hpp"
#include "zab/branches.hpp"
#include "zab/ensemble_id.hpp"

#include <algorithm>
#include <chrono>
#include <tuple>

namespace zabd::zab {
namespace {

bool recovered_from(const RecoverySource& child, const RecoverySource& parent) {
    const auto& lineage = child.hard_state.lineage;
    if (!lineage.restored()) return child.epoch() > parent.epoch() + kRestoreEpochGap;  // by 0.2.0
    return lineage.first.epoch() > parent.epoch();
}

/// Zxids of different histories say nothing about each other, unless one was recovered from the other.
bool unrelated(const RecoverySource& one, const RecoverySource& other) {
    const auto own = identity_of(one.hard_state, one.last), others = identity_of(other.hard_state, other.last);
    const bool siblings = own.ensemble == others.ensemble && own.unused && others.unused;
    return foreign(own, others) && !siblings && !recovered_from(one, other) && !recovered_from(other, one);
}

}  // namespace

Repair repair_for(const Findings& found) {
    if (!found.knows_hard_state) return Repair::kRefuse;  // it might break a promise
    if (found.fault == Fault::kDistrusted) return found.may_discard ? Repair::kRefetch : Repair::kRefuse;
    // Only a sole voter commits all that it has logged.
    if (found.votes_alone && found.copy != IntactCopy::kNone) return Repair::kRewrite;
    if (found.fault == Fault::kSuspect) return Repair::kLeave;
    // Do not rely on the other members: the same cleanup job may have removed their files too.
    if (found.copy == IntactCopy::kInMemory) return Repair::kRewrite;
    return found.votes_alone ? Repair::kRefuse : Repair::kRefetch;
}

bool is_repair_due(std::optional<Instant> repaired_at, Instant now) {
    constexpr std::chrono::hours kPause{24};
    return !repaired_at || now - *repaired_at > kPause;
}

/// The current epoch is meaningful only if the log is intact.
Epoch RecoverySource::epoch() const { return std::max(log_intact ? hard_state.current_epoch : 0, last.epoch()); }

std::expected<std::size_t, SourceConflict> best_recovery_source(std::span<const RecoverySource> sources) {
    ZABD_ASSERT(!sources.empty());
    const auto rank = [](const RecoverySource& one) { return std::tuple(one.tree_intact, one.epoch(), one.last); };
    std::size_t best = 0;
    for (std::size_t next = 1; next < sources.size(); ++next) {
        if (unrelated(sources[best], sources[next])) return std::unexpected(SourceConflict{best, next, false});
        for (std::size_t earlier = 0; earlier < next; ++earlier)
            if (compare(sources[earlier].branch(), sources[next].branch()) == Relation::kForked)
                return std::unexpected(SourceConflict{earlier, next, true});
        if (rank(sources[next]) > rank(sources[best])) best = next;
    }
    return best;
}

}  // namespace zabd::zab
