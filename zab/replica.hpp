// Our history, and how far it is durable, committed and delivered. Every role reads the hard state and the members
// through it, so a part that has only a const Replica changes none of the three.
//
// Rules     A record is delivered when it is committed, in zxid order. Unless deliver_early() allows otherwise, it must
//           also be durable in our own log (hazard Z-14).
// Invariant delivered <= committed <= last of the history; durable <= last of the history. Only a snapshot lowers
//           the committed zxid.
//
// - Writes that were started in an earlier role count once they are done. settled(): no write is pending.
// - After a new membership is committed, nothing is delivered or acknowledged until it is on disk. Otherwise the
//   checkpoint could pass the reconfig transaction, or a restart could bring back the old membership.
// - A record is appended to the log only once the timeline that wrote it is on disk. Otherwise a crash could leave it
//   attributed to another timeline. Likewise, a record that adds a tenant waits for HardState::has_tenants.
#pragma once

#include "base/time.hpp"
#include "zab/configuration_tracker.hpp"
#include "zab/disk_state.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/events.hpp"
#include "zab/hard_state_tracker.hpp"
#include "zab/history.hpp"
#include "zab/options.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace zabd::zab {

/// The tag of a ReadLog for the learner on this link, which has one such read at a time. It is odd, and Replica's own
/// tags are even.
[[nodiscard]] constexpr std::uint64_t read_tag_of(LinkId link) { return 2 * std::to_underlying(link) + 1; }

class Replica {
public:
    /// Keeps `hard_state` and `members` in step with the log. They outlive this.
    Replica(const Options& options, const Recovered& recovered, HardStateTracker& hard_state,
            ConfigurationTracker& members);

    [[nodiscard]] const Options& options() const { return options_; }
    [[nodiscard]] const History& history() const { return history_; }
    [[nodiscard]] const HardState& hard_state() const { return hard_state_.value(); }
    [[nodiscard]] const ConfigurationTracker& members() const { return members_; }
    [[nodiscard]] const DiskState& disk() const { return disk_; }
    [[nodiscard]] Zxid durable() const { return durable_; }
    [[nodiscard]] Zxid committed() const { return committed_; }
    [[nodiscard]] Zxid delivered() const { return delivered_; }
    [[nodiscard]] std::size_t in_flight() const { return in_flight_; }
    [[nodiscard]] LogState log_state() const { return {history_.last(), durable_, disk_.rewriting()}; }
    /// How long this process has run, excluding pauses. Timeouts use this clock, so that time in which the process was
    /// stopped or starved of CPU does not count against its peers or its disk.
    [[nodiscard]] Instant uptime() const { return uptime_; }
    void advance_uptime(Instant now) {
        uptime_ += std::min(now - std::exchange(now_, now), kPauseMin);
        if (!hard_state_.saving()) disk_.note_saves_idle(uptime_);
    }
    /// The identity of our current history; see ensemble_id.hpp.
    [[nodiscard]] HistoryIdentity identity() const;
    /// With the last zxid, it ranks our history in elections and promises.
    [[nodiscard]] Epoch epoch_in_votes() const;

    /// No write to the disk is pending.
    [[nodiscard]] bool settled() const {
        return !disk_.rewriting() && durable_ == history_.last() && !hard_state_.saving();
    }
    /// See DiskState::stalled().
    [[nodiscard]] Millis stalled() const {
        return disk_.stalled(uptime_, {.log = log_busy(), .hard_state = hard_state_.saving()});
    }
    [[nodiscard]] bool is_member() const { return members_.names(options_.self); }
    /// Our disk may have lost transactions that we acknowledged, or its snapshot is incomplete.
    [[nodiscard]] bool proves_nothing() const;
    /// The reason for that is only that our history is a file copy.
    [[nodiscard]] bool holds_copy() const {
        return hard_state().provenance != Provenance::kOwn && hard_state().has_history && !snapshot_incomplete();
    }

    void recover(const Logged& logged);
    /// Drops durable records, delivered or not, until the window is within its limit. The log still has them.
    void trim();
    /// Fails, and appends nothing, if the record is a reconfig with invalid members.
    Result<void> append(LogRecord record, Outputs& out);
    void truncate(Zxid up_to, Outputs& out);
    /// No later record of our history adds a tenant.
    [[nodiscard]] Zxid last_tenant_added() const { return last_tenant_added_; }
    /// Replaces the whole history by the snapshot that was received.
    void install(Zxid zxid, Outputs& out);

    /// Everything up to here is committed. Never goes back.
    void commit(Zxid up_to, Outputs& out);
    void on(const HoldDeliveries& hold) { deliveries_held_ = hold.held; }
    /// Lets committed records be delivered before our own fsync, as long as the disk has space and the window holds all
    /// records that are not durable. This is safe because a quorum has them, and we vote only once we have them too.
    void deliver_early(bool early) { delivers_early_ = early; }
    /// Delivers all records that are due, unless deliveries are held.
    void deliver(Outputs& out);

    // The shell's reports about the disk.
    void on(const LogDurable& durable);
    void on(const LogTruncated&) { disk_.finish_rewrite(uptime_); }
    void on(const LogReportsDelayed&) { disk_.note_log_progress(uptime_); }
    void on(const CheckpointStep& step) { disk_.on(uptime_, step); }
    void on(const LogSpaceLow& log) { disk_.on(log); }
    void on(const DiskFull& disk) { disk_.on(disk); }
    void on(const HardStateSaved& saved, Outputs& out);
    void on(const SnapshotInstalled& installed);
    void on(const LogBegins& begins) { history_.begin_at(begins.after); }
    /// False: the records were not read for a pending delivery.
    bool on(const LogRead& read, Outputs& out);

private:
    /// The core is stepped at least every 100 ms, so a longer gap is a pause.
    static constexpr Millis kPauseMin{150};

    [[nodiscard]] bool snapshot_incomplete() const { return hard_state_.snapshot_incomplete(log_state()); }
    [[nodiscard]] bool log_busy() const { return durable_ != history_.last() || disk_.rewriting() || reading_ != 0; }
    void begin_log_work() {
        if (!log_busy()) disk_.note_log_progress(uptime_);
    }
    void deliver_up_to(Zxid bound, Outputs& out);
    void deliver(const LogRecord& record, Outputs& out);

    Options options_;
    HardStateTracker& hard_state_;
    ConfigurationTracker& members_;
    History history_;
    std::vector<AppendToLog> held_appends_;  // see HardStateTracker::holds_log()
    Instant now_{};
    Instant uptime_{};
    Zxid durable_;
    Zxid committed_;
    Zxid delivered_;
    Zxid last_tenant_added_;
    std::size_t in_flight_ = 0;  // records after delivered_; after a truncation, those of them in the window
    DiskState disk_;
    bool deliveries_held_ = false;
    bool delivers_early_ = false;
    std::uint64_t tag_last_ = 0;
    std::uint64_t reading_ = 0;  // tag of the ReadLog for records to deliver; 0: none is pending
};

}  // namespace zabd::zab
