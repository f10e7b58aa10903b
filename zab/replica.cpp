#include "zab/replica.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "zab/branches.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {

Replica::Replica(const Options& options, const Recovered& recovered, HardStateTracker& hard_state,
                 ConfigurationTracker& members)
    : options_(options),
      hard_state_(hard_state),
      members_(members),
      history_(recovered.log_begin, recovered.applied, recovered.epoch_ends),
      durable_(recovered.applied),
      committed_(recovered.applied),
      delivered_(recovered.applied) {}

HistoryIdentity Replica::identity() const {
    auto identity = identity_of(hard_state(), history_.last());
    if (!hard_state().has_history || snapshot_incomplete()) return identity;
    // A restart forgets the commits after the checkpoint, but not that of a reconfig.
    const auto reconfig = members_.committed().version();
    const auto committed = reconfig > committed_ && history_.holds(reconfig) ? reconfig : committed_;
    identity.branch = {hard_state().timelines, history_.last(), hard_state().provisional ? Zxid{} : committed};
    return identity;
}

bool Replica::proves_nothing() const {
    return (!hard_state().has_history && !is_founder(hard_state())) || hard_state().provenance != Provenance::kOwn ||
           snapshot_incomplete();
}

Epoch Replica::epoch_in_votes() const {
    // An unfinished snapshot replaced a history that its sender still has, so nothing is lost: report no epoch.
    if (snapshot_incomplete()) return 0;
    return effective_epoch(identity().branch, hard_state().current_epoch);
}

void Replica::recover(const Logged& logged) {
    ZABD_ASSERT(durable_ == history_.last());  // nothing is appended before the log is recovered
    if (const auto valid = members_.log(logged.zxid, logged.txn.view()); !valid)
        fatal("cannot read the members in transaction " + hex(logged.zxid) + ": " + valid.error().where);
    history_.append({logged.zxid, logged.txn});
    durable_ = logged.zxid;
    last_tenant_added_ = logged.zxid;  // its bytes may be missing
    ++in_flight_;
}

Result<void> Replica::append(LogRecord record, Outputs& out) {
    ZABD_TRY(members_.log(record.zxid, record.txn.view()));
    hard_state_.save_members(out);
    begin_log_work();
    hard_state_.save_timelines_for(record.zxid, out);
    if (options_.adds_tenant != nullptr && options_.adds_tenant(record.txn.view())) {
        last_tenant_added_ = record.zxid;
        hard_state_.set_has_tenants(true, out);
    }
    if (hard_state_.holds_log()) {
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
    last_tenant_added_ = std::min(last_tenant_added_, up_to);
    reading_ = 0;  // the answer may contain records that are truncated now
    durable_ = std::min(durable_, up_to);
    in_flight_ = 0;
    for (auto at = delivered_; const auto* record = history_.next(at); at = record->zxid) ++in_flight_;
    disk_.begin_rewrite();
    out.emplace_back(TruncateLog{up_to});
    members_.truncate(up_to);
    hard_state_.save_members(out);
}

void Replica::install(Zxid zxid, Outputs& out) {
    ZABD_ASSERT(zxid.epoch() <= hard_state().accepted_epoch);
    ZABD_ASSERT(held_appends_.empty());
    hard_state_.save_timelines_for(zxid, out);  // the shell installs only after the saves before
    begin_log_work();
    history_.reset(zxid);
    last_tenant_added_ = {};
    in_flight_ = 0;
    reading_ = 0;
    committed_ = delivered_ = zxid;
    durable_ = std::min(durable_, zxid);
    disk_.begin_rewrite();
    out.emplace_back(InstallSnapshot{zxid});
    members_.truncate(Zxid{});
    hard_state_.save_members(out);
}

void Replica::commit(Zxid up_to, Outputs& out) {
    ZABD_ASSERT(up_to <= history_.last());
    committed_ = std::max(committed_, up_to);
    if (!members_.proposed()) return;
    members_.commit(committed_);
    hard_state_.save_members(out);
}

void Replica::deliver(Outputs& out) {
    deliver_up_to(std::min(committed_, durable_), out);
    trim();
    if (delivers_early_ && !disk_.full() && history_.window_bytes() <= options_.window_bytes_max)
        deliver_up_to(committed_, out);
}

void Replica::deliver_up_to(Zxid bound, Outputs& out) {
    while (delivered_ < bound && reading_ == 0 && !disk_.rewriting() && !hard_state_.saving_members() &&
           !deliveries_held_) {
        if (const auto* record = history_.next(delivered_)) {
            history_.prefetch_next(delivered_);
            deliver(*record, out);
            continue;
        }
        begin_log_work();
        tag_last_ += 2;
        reading_ = tag_last_;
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
    ZABD_ASSERT(hard_state_.holds_log() || held_appends_.empty());
    hard_state_.finish_save();
    disk_.finish_save(uptime_);
    if (!held_appends_.empty()) disk_.note_log_progress(uptime_);  // the log has not got them yet
    if (hard_state_.saving()) return;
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
        if (record.zxid > std::min(committed_, durable_) || hard_state_.saving_members()) break;
        deliver(record, out);
    }
    return true;
}

}  // namespace zabd::zab
