#include "server/policy/storage_sequencer.hpp"

#include "base/assert.hpp"

#include <algorithm>

namespace zabd::server {

void StorageSequencer::start(const Opened& opened) {
    ZABD_ASSERT(!installing_);
    progress_ = {opened.logged, opened.checkpointed};
    truncations_pending_.clear();
    truncations_reported_ = 0;
    log_begin_ = opened.log_begin;
    retention_ = {};
    reach_ = {opened.log_begin, opened.logged};
    reach_reported_ = {};
}

bool StorageSequencer::admit(core::TruncateLog& write) {
    if (log_stopped_ || defer(write)) return false;
    truncations_pending_.push_back(write.up_to);
    return true;
}

std::optional<Zxid> StorageSequencer::advance_discard(const LogRetention::Readers& readers) {
    if (!log_open()) return std::nullopt;
    return retention_.advance(progress_.checkpoint().zxid_durable, readers, disk_full());
}

std::optional<storage::LogReach> StorageSequencer::advance_reach(const ReachLimits& limits, Instant now,
                                                                 std::uint64_t log_bytes, std::uint64_t spare_bytes) {
    if (!log_open()) return std::nullopt;
    auto reach = reach_.advance(limits, {now, zxid_durable(), log_bytes, disk_full() ? 0 : spare_bytes});
    if (reach.bytes_max == 0) reach = {};
    return std::exchange(reach_reported_, reach) == reach ? std::nullopt : std::optional(reach);
}

void StorageSequencer::begin_install() {
    ZABD_ASSERT(!installing_);
    ZABD_ASSERT(deferred_.empty());
    installing_ = true;
}

std::vector<StorageSequencer::Write> StorageSequencer::end_install(Zxid zxid) {
    ZABD_ASSERT(installing_);
    installing_ = false;
    start({.log_begin = zxid, .logged = zxid, .checkpointed = zxid});
    return std::exchange(deferred_, {});
}

void StorageSequencer::stop_log() {
    log_stopped_ = true;
    progress_.clear_checkpoint_behind();
}

void StorageSequencer::update(const storage::LogProgress& log) {
    ZABD_ASSERT(log.truncations <= truncations_reported_ + truncations_pending_.size());
    progress_.update(log);
    segment_requested_ = false;
    while (truncations_reported_ < log.truncations) {
        const auto up_to = truncations_pending_.front();
        truncations_pending_.pop_front();
        ++truncations_reported_;
        submit_(core::LogTruncated{up_to});
    }
    if (log.zxid_begin <= log_begin_) return;
    log_begin_ = log.zxid_begin;
    submit_(core::LogBegins{log_begin_});
}

bool StorageSequencer::update(const storage::CheckpointProgress& checkpoint) {
    ZABD_ASSERT(!installing_);
    const auto before = progress_.checkpoint().zxid_durable;
    progress_.update(checkpoint);
    return checkpoint.zxid_durable != before;
}

bool StorageSequencer::set_waits_for_space(Part part, bool waits) {
    const bool waited = std::exchange(part == Part::kHardState ? hard_state_waits_ : install_waits_, waits);
    return waits && !waited;
}

StorageSequencer::SpaceChange StorageSequencer::report_progress() {
    const auto change = report_disk_space();
    if (const auto report = progress_.report()) {
        submit_(report->space);
        submit_(report->durable);
    } else {
        submit_(core::LogReportsDelayed{});
    }
    return change;
}

StorageSequencer::SpaceChange StorageSequencer::on_tick() {
    if (!progress_.report()) submit_(core::LogReportsDelayed{});
    return report_disk_space();
}

StorageSequencer::SpaceChange StorageSequencer::report_disk_space() {
    const bool ran_out = progress_.out_of_space() && !log_or_checkpoint_waits_;
    log_or_checkpoint_waits_ = progress_.out_of_space();
    if (const bool full = disk_full(); full != disk_full_reported_) {
        disk_full_reported_ = full;
        submit_(core::DiskFull{full});
        if (!full) return SpaceChange::kFreed;
    }
    return ran_out ? SpaceChange::kLogOrCheckpointFull : SpaceChange::kNone;
}

}  // namespace zabd::server
