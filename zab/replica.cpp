#include "zab/replica.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "wire/ensemble_key.hpp"
#include "zab/branches.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {

Replica::Replica(const Options& options, const Recovered& recovered)
    : options_(options),
      history_(recovered.log_begin, recovered.applied, recovered.epoch_ends),
      hard_state_(recovered.hard_state),
      leaders_timelines_(hard_state_.timelines),
      members_(options, hard_state_.members),
      durable_(recovered.applied),
      committed_(recovered.applied),
      delivered_(recovered.applied) {}

HistoryIdentity Replica::identity() const {
    auto identity = identity_of(hard_state_, history_.last());
    if (!hard_state_.has_history || snapshot_incomplete()) return identity;
    // A restart forgets the commits after the checkpoint, but not that of a reconfig.
    const auto reconfig = members_.committed().version();
    const auto committed = reconfig > committed_ && history_.holds(reconfig) ? reconfig : committed_;
    identity.branch = {hard_state_.timelines, history_.last(), hard_state_.provisional ? Zxid{} : committed};
    return identity;
}

bool Replica::proves_nothing() const {
    return (!hard_state_.has_history && !is_founder(hard_state_)) || hard_state_.provenance != Provenance::kOwn ||
           snapshot_incomplete();
}

Epoch Replica::epoch_in_votes() const {
    // An unfinished snapshot replaced a history that its sender still has, so nothing is lost: report no epoch.
    if (snapshot_incomplete()) return 0;
    return effective_epoch(identity().branch, hard_state_.current_epoch);
}

void Replica::begin_timeline(Zxid first) {
    ZABD_ASSERT(first > history_.last());
    constexpr std::uint64_t kOdd = 0x9e3779b97f4a7c15;  // so that successive ids do not look alike
    const bool sole_voter =
        members_.joint().voters().size() == 1 && (members_.fixed() || members_.latest().version().counter() == 0);
    const Timeline own{.id = static_cast<TimelineId>(options_.timeline_seed + kOdd * timelines_begun_++),
                       .after = history_.last(),
                       .first = first,
                       .alone = sole_voter && members_.fixed(),
                       .sole_voter = sole_voter};
    leaders_timelines_ = extended(hard_state_.timelines, own);
}

void Replica::save_timelines_for(Zxid zxid, Outputs& out) {
    if (writer_of(hard_state_.timelines, zxid) == writer_of(leaders_timelines_, zxid)) return;
    auto state = hard_state_;
    state.timelines = leaders_timelines_;
    save(state, out);
}

void Replica::recover(const Logged& logged) {
    if (const auto valid = members_.log(logged.zxid, logged.txn.view()); !valid)
        fatal("cannot read the members in transaction " + hex(logged.zxid) + ": " + valid.error().where);
    history_.append({logged.zxid, logged.txn});
    durable_ = logged.zxid;
    ++in_flight_;
}

Result<void> Replica::append(LogRecord record, Outputs& out) {
    ZABD_TRY(members_.log(record.zxid, record.txn.view()));
    save_members(out);
    begin_log_work();
    save_timelines_for(record.zxid, out);
    if (timelines_unsaved_) {
        held_appends_.push_back({record.zxid, record.txn});
    } else {
        out.emplace_back(AppendToLog{record.zxid, record.txn});
    }
    history_.append(std::move(record));
    ++in_flight_;
    return {};
}

void Replica::truncate(Zxid up_to, Outputs& out) {
    if (up_to == history_.last()) return;
    ZABD_ASSERT(up_to < history_.last());
    ZABD_ASSERT(up_to >= committed_);
    ZABD_ASSERT(held_appends_.empty());
    begin_log_work();
    history_.truncate(up_to);
    reading_ = 0;  // the answer may contain records that are truncated now
    durable_ = std::min(durable_, up_to);
    in_flight_ = 0;
    for (auto at = delivered_; const auto* record = history_.next(at); at = record->zxid) ++in_flight_;
    disk_.begin_rewrite();
    out.emplace_back(TruncateLog{up_to});
    members_.truncate(up_to);
    save_members(out);
}

void Replica::install(Zxid zxid, Outputs& out) {
    ZABD_ASSERT(zxid.epoch() <= hard_state_.accepted_epoch);
    ZABD_ASSERT(held_appends_.empty());
    save_timelines_for(zxid, out);  // the shell installs only after the saves before
    begin_log_work();
    history_.reset(zxid);
    in_flight_ = 0;
    reading_ = 0;
    committed_ = delivered_ = zxid;
    durable_ = std::min(durable_, zxid);
    disk_.begin_rewrite();
    out.emplace_back(InstallSnapshot{zxid});
    members_.truncate(Zxid{});
    save_members(out);
}

void Replica::save(const HardState& state, Outputs& out) {
    ZABD_ASSERT(state.accepted_epoch >= hard_state_.accepted_epoch);
    ZABD_ASSERT(state.current_epoch >= hard_state_.current_epoch);
    ZABD_ASSERT(state.current_epoch <= state.accepted_epoch);
    timelines_unsaved_ = timelines_unsaved_ || state.timelines != hard_state_.timelines;
    hard_state_ = state;
    history_id_checked_ = false;
    disk_.begin_save(uptime_);
    out.emplace_back(SaveHardState{state});
}

void Replica::accept_epoch(Epoch epoch, const Acceptance& acceptance, Outputs& out) {
    ZABD_ASSERT(epoch >= history_.last().epoch());
    ZABD_ASSERT(epoch < kEpochMax);
    auto state = hard_state_;
    if (state.provenance == Provenance::kCopy && epoch > state.accepted_epoch)
        state.provenance = Provenance::kCopyPromised;
    state.accepted_epoch = epoch;
    if (acceptance.history) {
        ZABD_ASSERT(state.lineage.unused(history_.last()));
        state.lineage.id = *acceptance.history;
    }
    if (acceptance.founding_key) {
        state.secret = *acceptance.founding_key;
        wire::mark_as_new(state.secret);
        if (!state.has_history) state.provenance = Provenance::kOwn;
    }
    save(state, out);
}

void Replica::enter_epoch(Epoch epoch, const InitialHistory& initial, Outputs& out) {
    ZABD_ASSERT(epoch == hard_state_.accepted_epoch);
    ZABD_ASSERT(epoch >= history_.last().epoch());
    ZABD_ASSERT(!disk_.rewriting());
    ZABD_ASSERT(durable_ >= initial.last);
    auto state = hard_state_;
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

void Replica::begin_standalone(Epoch above, Outputs& out) {
    ZABD_ASSERT(members_.joint().voters().size() == 1);
    auto state = hard_state_;
    state.accepted_epoch = std::max(state.accepted_epoch, above);
    state.provenance = Provenance::kOwn;
    if (!std::exchange(state.has_history, true)) wire::mark_as_new(state.secret);
    if (state != hard_state_) save(state, out);
}

void Replica::fence(Outputs& out) {
    ZABD_ASSERT(hard_state_.has_history);
    auto state = hard_state_;
    state.fenced = true;
    save(state, out);
}

void Replica::rotate_key(const ClusterSecret& key, Outputs& out) {
    ZABD_ASSERT(hard_state_.has_history);
    auto state = hard_state_;
    state.secret = key;
    save(state, out);
}

void Replica::expect_fuzzy_snapshot(Outputs& out) {
    auto state = hard_state_;
    state.fuzzy_until = kZxidUnknown;
    state.provisional = true;
    save(state, out);
}

void Replica::complete_fuzzy_snapshot(Outputs& out) {
    ZABD_ASSERT(snapshot_incomplete());
    auto state = hard_state_;
    state.fuzzy_until = history_.last();
    save(state, out);
}

void Replica::save_members(Outputs& out) {
    if (std::exchange(revision_saved_, members_.revision()) == members_.revision()) return;
    if (!members_.fixed()) out.emplace_back(MembersChanged{});
    auto state = hard_state_;
    state.members = members_.stored();
    // A file may be wrong. So its membership is saved only with the current epoch, once a quorum has used it.
    const bool only_of_file = !state.members.empty() && wire::version_in(state.members) == Zxid{} &&
                              wire::version_in(hard_state_.members) == Zxid{};
    const bool drops_former = state.members == MemberLists::without_former(hard_state_.members);
    if ((only_of_file && !drops_former) || state.members == hard_state_.members) return;
    save(state, out);
    disk_.mark_members();
}

void Replica::set_mixed(bool mixed, Outputs& out) {
    auto state = hard_state_;
    if (mixed == state.mixed()) return;
    if (mixed && state.mixed_until == Zxid{}) state.mixed_from = history_.last();
    state.mixed_until = mixed ? kZxidUnknown : history_.last();
    save(state, out);
    out.emplace_back(Note{mixed ? "a ZooKeeper server is a member: new sessions get passwords in ZooKeeper's form"
                                : "no ZooKeeper server is a member any more: new sessions get keyed passwords"});
}

void Replica::save_keeper_support(const KeeperSupport& known, Outputs& out) {
    const auto& members = members_.joint();
    KeeperSupport kept;
    for (const auto& [server, supports] : known) {
        const bool is_member = members.votes(server) || members.observers().contains(server);
        if (is_member && server != options_.self && kept.size() < kKeeperSupportMax) kept.emplace(server, supports);
    }
    if (kept == hard_state_.keeper_support || disk_.full()) return;
    auto state = hard_state_;
    state.keeper_support = std::move(kept);
    save(state, out);
}

bool Replica::assign_history_id(Outputs& out) {
    if (std::exchange(history_id_checked_, history_.last() != Zxid{})) return false;
    const auto id = id_to_assign(hard_state_, history_.last());
    if (id == HistoryId::kNone) return false;
    auto state = hard_state_;
    state.lineage.id = id;
    save(state, out);
    out.emplace_back(Note{"the data that came from ZooKeeper now have an id: history=" + history_text(id)});
    return true;
}

void Replica::confirm_history(Outputs& out) {
    auto state = hard_state_;
    if (std::exchange(state.provisional, false)) save(state, out);
}

void Replica::commit(Zxid up_to, Outputs& out) {
    ZABD_ASSERT(up_to <= history_.last());
    committed_ = std::max(committed_, up_to);
    if (!members_.proposed()) return;
    members_.commit(committed_);
    save_members(out);
}

void Replica::deliver(Outputs& out) {
    deliver_up_to(std::min(committed_, durable_), out);
    trim();
    if (delivers_early_ && !disk_.full() && history_.window_bytes() <= options_.window_bytes_max)
        deliver_up_to(committed_, out);
}

void Replica::deliver_up_to(Zxid bound, Outputs& out) {
    while (delivered_ < bound && reading_ == 0 && !disk_.rewriting() && !disk_.saving_members() && !deliveries_held_) {
        if (const auto* record = history_.next(delivered_)) {
            history_.prefetch_next(delivered_);
            deliver(*record, out);
            continue;
        }
        begin_log_work();
        reading_ = next_tag();
        out.emplace_back(ReadLog{reading_, delivered_, options_.catch_up_bytes});
    }
}

void Replica::trim() { history_.trim(options_.window_bytes_max, durable_); }

void Replica::deliver(const LogRecord& record, Outputs& out) {
    ZABD_ASSERT(follows(delivered_, record.zxid));
    ZABD_ASSERT(record.zxid <= committed_);
    ZABD_ASSERT(record.zxid <= durable_ || delivers_early_);
    delivered_ = record.zxid;
    if (in_flight_ > 0) --in_flight_;
    out.emplace_back(Deliver{record.zxid, record.txn});
}

void Replica::on(const LogDurable& durable) {
    if (disk_.rewriting()) return;  // about the log before the truncation or installation
    ZABD_ASSERT(durable.up_to <= history_.last());
    if (durable.up_to <= durable_) return;
    durable_ = durable.up_to;
    disk_.note_log_progress(uptime_);
}

void Replica::on(const HardStateSaved&, Outputs& out) {
    ZABD_ASSERT(timelines_unsaved_ || held_appends_.empty());
    disk_.finish_save(uptime_);
    if (!held_appends_.empty()) disk_.note_log_progress(uptime_);  // the log has not got them yet
    if (disk_.saving()) return;
    timelines_unsaved_ = false;
    for (auto& append : std::exchange(held_appends_, {})) out.emplace_back(std::move(append));
}

void Replica::on(const SnapshotInstalled& installed) {
    disk_.finish_rewrite(uptime_);
    durable_ = std::max(durable_, std::min(installed.zxid, history_.last()));
}

bool Replica::on(const LogRead& read, Outputs& out) {
    if (read.tag == 0 || read.tag != reading_) return false;
    reading_ = 0;
    disk_.note_log_progress(uptime_);
    if (read.records.empty())
        fatal("the log has no records after " + hex(delivered_) + ", which are not in the checkpoint yet");
    for (const auto& record : read.records) {
        if (record.zxid <= delivered_) continue;
        if (record.zxid > std::min(committed_, durable_) || disk_.saving_members()) break;
        deliver(record, out);
    }
    return true;
}

}  // namespace zabd::zab
