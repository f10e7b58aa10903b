#include "zab/self_check.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "wire/ensemble_key.hpp"

#include <chrono>
#include <utility>

namespace zabd::zab {
namespace {

constexpr std::chrono::hours kRepairPause{24};

std::string text_of(const wire::Standing& standing) {
    return "epoch=" + std::to_string(standing.epoch) + " zxid=" + hex(standing.zxid);
}

}  // namespace

void SelfCheck::start() {
    const auto log_end = replica_.history().last();
    const auto& state = replica_.hard_state();
    if (state.has_history && log_end >= state.fuzzy_until) start_ = standing_at(log_end);
}

wire::Standing SelfCheck::standing_at(Zxid zxid) const {
    const auto& state = replica_.hard_state();
    const auto history = state.lineage.id != HistoryId::kNone
                             ? std::to_underlying(state.lineage.id)
                             : static_cast<std::int64_t>(wire::ensemble_number(state.secret).value_or(0));
    return {history, state.current_epoch, zxid};
}

void SelfCheck::on(const ReportReceived& received, Outputs& out) {
    const auto& [from, report] = received;
    reporting_.insert(from);
    review_.on_report(from, report);
    if (!start_ || !replica_.members().committed().membership.votes(from)) return;
    auto named = *start_;  // the copy may be from before the history got its id
    if (named.ensemble == 0) named.ensemble = static_cast<std::int64_t>(wire::key_number(replica_.hard_state().secret));
    if (!is_old_copy(*start_, report) && !is_old_copy(named, report)) return;
    distrust(
        {DistrustData::Cause::kOldCopy, "this member's directory is an old copy: it has " + text_of(*start_) +
                                            ", but " + server_name(from) + " knew it at " + text_of(report.receiver)},
        out);
}

void SelfCheck::on(Instant now, const OwnData& own, bool serving, Outputs& out) {
    ZABD_ASSERT(!own.digests.empty());
    const auto before = review_.differing();
    if (serving && own.digests.back().zxid >= replica_.hard_state().fuzzy_until) {
        start_.reset();  // before the others hear how far it has come since
        review_.next_round(reviewed(own));
    } else {
        review_.next_round({.memory = own.memory});
    }
    for (const auto& [server, zxid] : review_.differing())
        if (!before.contains(server))
            out.emplace_back(
                Note{"the tree differs from that of " + server_name(server) + " at zxid=" + hex(zxid), true});
    const auto& options = replica_.options();
    if (review_.needs_repair() && options.repairs &&
        (!options.repaired_at || now - *options.repaired_at > kRepairPause)) {
        using enum DistrustData::Cause;
        distrust(own.damaged ? DistrustData{kDamage, "this member's files are damaged"}
                             : DistrustData{kOddTree, "this member's tree differs from the majority's"},
                 out);
    }
    for (const auto server : reporting_) out.emplace_back(SendReport{server});
}

/// With groups, and during a change, a majority of the voters may be no quorum.
MemberReview::Own SelfCheck::reviewed(const OwnData& own) const {
    const auto& members = replica_.members();
    const auto& membership = members.committed().membership;
    const bool plain = !members.proposed() && membership.has_quorums_of(Membership(membership.voters()));
    return {standing_at(own.digests.back().zxid), own.digests, own.damaged,
            plain ? membership.voters() : std::set<ServerId>(), own.memory};
}

void SelfCheck::distrust(DistrustData verdict, Outputs& out) {
    if (!std::exchange(distrusts_, true)) out.emplace_back(std::move(verdict));
}

}  // namespace zabd::zab
