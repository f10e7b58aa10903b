#include "zab/consistency_check.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "zab/branches.hpp"
#include "zab/repair.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {
namespace {

std::string text_of(const wire::HistoryPosition& position) {
    return "epoch=" + std::to_string(position.epoch) + " zxid=" + hex(position.zxid);
}

wire::HistoryPosition position_of(const HardState& state, Zxid zxid) {
    return {reported_id(state), state.current_epoch, zxid};
}

/// An epoch without transactions counts too: the member has acknowledged its beginning.
Branch branch_of(const wire::HistoryPosition& position) {
    const auto last = std::max(position.zxid, start_of(static_cast<Epoch>(position.epoch)));
    return {.last = last, .committed = last};
}

}  // namespace

void ConsistencyCheck::start() {
    const auto log_end = replica_.history().last();
    const auto& state = replica_.hard_state();
    if (state.has_history && log_end >= state.fuzzy_until) start_ = {state, log_end};
}

void ConsistencyCheck::on(const ReportReceived& received, Outputs& out) {
    const auto& [from, report] = received;
    reporting_.insert(from);
    reports_.on_report(from, report);
    if (!start_ || !replica_.members().committed().membership.votes(from) || report.to != replica_.options().self)
        return;
    const auto had = position_of(start_->state, start_->last);
    if (!known_as(start_->state, report.receiver.ensemble) || includes(branch_of(had), branch_of(report.receiver)))
        return;
    distrust({DistrustData::Cause::kStaleDirectory, "this member's data directory is an old copy (stale): it has " +
                                                        text_of(had) + ", but " + server_name(from) +
                                                        " last saw it at " + text_of(report.receiver)},
             out);
}

void ConsistencyCheck::on(Instant now, const LocalDigests& own, bool serving, Outputs& out) {
    ZABD_ASSERT(!own.digests.empty());
    const auto before = reports_.differing();
    if (serving && own.digests.back().zxid >= replica_.hard_state().fuzzy_until) {
        start_.reset();  // before the others hear how far it has come since
        reports_.next_round(local_state(own));
    } else {
        reports_.next_round({.memory = own.memory});
    }
    for (const auto& [server, zxid] : reports_.differing())
        if (!before.contains(server))
            out.emplace_back(
                Note{"the tree differs from that of " + server_name(server) + " at zxid=" + hex(zxid), true});
    const auto& options = replica_.options();
    if (reports_.needs_repair() && options.repairs && is_repair_due(options.repaired_at, now)) {
        using enum DistrustData::Cause;
        distrust(own.corrupt ? DistrustData{kCorruption, "this member's files are corrupt"}
                             : DistrustData{kDigestMismatch, "this member's tree differs from the majority's"},
                 out);
    }
    for (const auto server : reporting_) out.emplace_back(SendReport{server});
}

/// With groups, and during a change, a majority of the voters may be no quorum.
PeerReports::Own ConsistencyCheck::local_state(const LocalDigests& own) const {
    const auto& members = replica_.members();
    const auto& membership = members.committed().membership;
    const bool plain = !members.proposed() && membership.is_majority();
    return {position_of(replica_.hard_state(), own.digests.back().zxid), own.digests, own.corrupt,
            plain ? membership.voters() : std::set<ServerId>(), own.memory};
}

void ConsistencyCheck::distrust(DistrustData verdict, Outputs& out) {
    if (!std::exchange(distrusts_, true)) out.emplace_back(std::move(verdict));
}

}  // namespace zabd::zab
