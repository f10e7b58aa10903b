#include "zab/hard_state_tracker.hpp"

#include "base/assert.hpp"
#include "wire/ensemble_key.hpp"
#include "zab/branches.hpp"
#include "zab/ensemble_id.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {

HardStateTracker::HardStateTracker(const Options& options, HardState found, const ConfigurationTracker& members)
    : members_(members),
      self_(options.self),
      state_(std::move(found)),
      leaders_timelines_(state_.timelines),
      timeline_seed_(options.timeline_seed) {
    assert_invariants();
}

void HardStateTracker::assert_invariants() const {
    ZABD_ASSERT(state_.current_epoch <= state_.accepted_epoch);
    ZABD_ASSERT(saves_until_members_ <= saves_pending_);
    ZABD_ASSERT(!holds_log_ || saving());
}

// --- saves -----------------------------------------------------------------------------------------------------------

void HardStateTracker::save(const HardState& state, Outputs& out) {
    ZABD_ASSERT(state.accepted_epoch >= state_.accepted_epoch);
    ZABD_ASSERT(state.current_epoch >= state_.current_epoch);
    ZABD_ASSERT(state.has_history || !state_.has_history);
    ZABD_ASSERT(state.provenance == Provenance::kOwn || state_.provenance != Provenance::kOwn);
    holds_log_ = holds_log_ || state.timelines != state_.timelines || (state.has_tenants && !state_.has_tenants);
    state_ = state;
    history_id_checked_ = false;
    ++saves_pending_;
    assert_invariants();
    out.emplace_back(SaveHardState{state});
}

void HardStateTracker::finish_save() {
    ZABD_ASSERT(saving());
    --saves_pending_;
    if (saving_members()) --saves_until_members_;
    if (!saving()) holds_log_ = false;
    assert_invariants();
}

// --- timelines -------------------------------------------------------------------------------------------------------

void HardStateTracker::begin_timeline(Zxid first, const LogState& log) {
    ZABD_ASSERT(first > log.last);
    constexpr std::uint64_t kOdd = 0x9e3779b97f4a7c15;  // so that successive ids do not look alike
    const bool sole_voter =
        members_.joint().voters().size() == 1 && (members_.fixed() || members_.latest().version().counter() == 0);
    const Timeline own{.id = static_cast<TimelineId>(timeline_seed_ + kOdd * timelines_begun_++),
                       .after = log.last,
                       .first = first,
                       .alone = sole_voter && members_.fixed(),
                       .sole_voter = sole_voter};
    leaders_timelines_ = extended(state_.timelines, own);
}

void HardStateTracker::save_timelines_for(Zxid zxid, Outputs& out) {
    if (writer_of(state_.timelines, zxid) == writer_of(leaders_timelines_, zxid)) return;
    auto state = state_;
    state.timelines = leaders_timelines_;
    save(state, out);
}

// --- transitions -----------------------------------------------------------------------------------------------------

void HardStateTracker::accept_epoch(Epoch epoch, const Acceptance& acceptance, const LogState& log, Outputs& out) {
    ZABD_ASSERT(epoch >= log.last.epoch());
    ZABD_ASSERT(epoch < kEpochMax);
    auto state = state_;
    if (state.provenance == Provenance::kCopy && epoch > state.accepted_epoch)
        state.provenance = Provenance::kCopyPromised;
    state.accepted_epoch = epoch;
    if (acceptance.history_id) {
        ZABD_ASSERT(state.lineage.unused(log.last));
        state.lineage.id = *acceptance.history_id;
    }
    if (acceptance.founding_key) {
        state.secret = *acceptance.founding_key;
        wire::mark_as_new(state.secret);
        if (!state.has_history) state.provenance = Provenance::kOwn;
    }
    save(state, out);
}

void HardStateTracker::enter_epoch(Epoch epoch, const InitialHistory& initial, const LogState& log, Outputs& out) {
    ZABD_ASSERT(epoch == state_.accepted_epoch);
    ZABD_ASSERT(epoch >= log.last.epoch());
    ZABD_ASSERT(!log.rewriting);
    ZABD_ASSERT(log.durable >= initial.last);
    auto state = state_;
    state.current_epoch = epoch;
    state.members = members_.stored();
    state.has_history = true;
    state.provenance = Provenance::kOwn;
    state.fenced = false;  // a repair has discarded that history
    state.timelines = leaders_timelines_;
    if (initial.key) {
        adopt_identity(state, *initial.key, initial.lineage);
        state.former_timeout = std::max(state.former_timeout, initial.former_timeout);
    }
    if (initial.from_exact_snapshot) {
        state.fuzzy_until = Zxid{};
        state.provisional = false;
    }
    save(state, out);
    set_recorded(initial.recorded);
}

void HardStateTracker::begin_standalone(Epoch above, Outputs& out) {
    ZABD_ASSERT(members_.joint().voters().size() == 1);
    auto state = state_;
    state.accepted_epoch = std::max(state.accepted_epoch, above);
    state.provenance = Provenance::kOwn;
    if (!std::exchange(state.has_history, true)) wire::mark_as_new(state.secret);
    if (state != state_) save(state, out);
}

void HardStateTracker::forget_unused_history(const LogState& log) {
    ZABD_ASSERT(!saving());
    if (!state_.has_history || state_.accepted_epoch != 0 || log.last != Zxid{} || state_.fenced) return;
    state_.has_history = false;
    wire::remove_mark(state_.secret);
}

void HardStateTracker::fence(Outputs& out) {
    ZABD_ASSERT(state_.has_history);
    auto state = state_;
    state.fenced = true;
    save(state, out);
}

void HardStateTracker::rotate_key(const ClusterSecret& key, Outputs& out) {
    ZABD_ASSERT(state_.has_history);
    auto state = state_;
    state.secret = key;
    save(state, out);
}

void HardStateTracker::expect_fuzzy_snapshot(Outputs& out) {
    auto state = state_;
    state.fuzzy_until = kZxidUnknown;
    state.provisional = true;
    save(state, out);
}

void HardStateTracker::complete_fuzzy_snapshot(const LogState& log, Outputs& out) {
    ZABD_ASSERT(snapshot_incomplete(log));
    auto state = state_;
    state.fuzzy_until = log.last;
    save(state, out);
}

void HardStateTracker::save_members(Outputs& out) {
    if (std::exchange(revision_saved_, members_.revision()) == members_.revision()) return;
    if (!members_.fixed()) out.emplace_back(MembersChanged{});
    auto state = state_;
    state.members = members_.stored();
    // A file may be wrong. So its membership is saved only with the current epoch, once a quorum has used it.
    const bool only_of_file = !state.members.empty() && wire::version_in(state.members) == Zxid{} &&
                              wire::version_in(state_.members) == Zxid{};
    const bool drops_former = state.members == MemberLists::without_former(state_.members);
    if ((only_of_file && !drops_former) || state.members == state_.members) return;
    save(state, out);
    saves_until_members_ = saves_pending_;
}

void HardStateTracker::set_mixed(bool mixed, const LogState& log, Outputs& out) {
    auto state = state_;
    if (mixed == state.mixed()) return;
    if (mixed && state.mixed_until == Zxid{}) state.mixed_from = log.last;
    state.mixed_until = mixed ? kZxidUnknown : log.last;
    save(state, out);
    out.emplace_back(Note{mixed ? "a ZooKeeper server is a member: new sessions get passwords in ZooKeeper's form"
                                : "no ZooKeeper server is a member any more: new sessions get keyed passwords"});
}

void HardStateTracker::save_member_support(const MemberSupport& known, Outputs& out) {
    const auto& members = members_.joint();
    MemberSupport kept;
    for (const auto& [server, level] : known) {
        const bool is_member = members.votes(server) || members.observers().contains(server);
        if (is_member && server != self_ && kept.size() < kMemberSupportMax) kept.emplace(server, level);
    }
    if (kept == state_.member_support) return;
    auto state = state_;
    state.member_support = std::move(kept);
    save(state, out);
}

void HardStateTracker::set_has_tenants(bool has_tenants, Outputs& out) {
    auto state = state_;
    if (std::exchange(state.has_tenants, has_tenants) != has_tenants) save(state, out);
}

bool HardStateTracker::assign_due_history_id(Zxid last, Outputs& out) {
    const auto id = id_to_assign(state_, last);
    if (id == HistoryId::kNone) return false;
    auto state = state_;
    state.lineage.id = id;
    save(state, out);
    out.emplace_back(Note{"the data that came from ZooKeeper now have an id: history=" + history_text(id)});
    return true;
}

void HardStateTracker::confirm_history(Outputs& out) {
    auto state = state_;
    if (std::exchange(state.provisional, false)) save(state, out);
}

}  // namespace zabd::zab
