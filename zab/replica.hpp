// What every role shares: history and hard state, and how far the history is durable, committed and delivered.
//
// Rules     A record is delivered when it is committed, in zxid order. Unless deliver_early() allows otherwise, it must
//           also be durable in our own log (hazard Z-14).
// Invariant delivered <= committed <= last of the history; durable <= last of the history. The current epoch is not
//           above the accepted one, and neither ever decreases. Only a snapshot lowers the committed zxid.
//
// - Writes that were started in an earlier role count once they are done. settled(): no write is pending.
// - After a new membership is committed, nothing is delivered or acknowledged until it is on disk. Otherwise the
//   checkpoint could pass the reconfig transaction, or a restart could bring back the old membership.
// - A record is appended to the log only once the timeline that wrote it is on disk. Otherwise a crash could leave it
//   attributed to another timeline.
#pragma once

#include "base/time.hpp"
#include "zab/configuration_tracker.hpp"
#include "zab/disk_state.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/events.hpp"
#include "zab/history.hpp"
#include "zab/options.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zab {

using Outputs = std::vector<Output>;

/// What is saved together with a promise.
struct Acceptance {
    /// The ensemble is new, and has this key. From now on our empty log counts as a history, even if the leader fails.
    std::optional<ClusterSecret> founding_key{};
    /// We have logged nothing since a restore, and take the leader's id.
    std::optional<HistoryId> history{};
};

/// The history with which an epoch begins.
struct InitialHistory {
    Zxid last{};
    wire::RecordedEpochs recorded{};
    std::optional<ClusterSecret> key{};  // of our leader. nullopt: key and lineage stay ours
    Lineage lineage{};
    std::chrono::seconds former_timeout{0};
    bool from_exact_snapshot = false;  // which has replaced any fuzzy one
};

class Replica {
public:
    Replica(const Options& options, const Recovered& recovered);

    [[nodiscard]] const Options& options() const { return options_; }
    [[nodiscard]] const History& history() const { return history_; }
    [[nodiscard]] const HardState& hard_state() const { return hard_state_; }
    [[nodiscard]] const ConfigurationTracker& members() const { return members_; }
    [[nodiscard]] ConfigurationTracker& members() { return members_; }  // call save_members() after a change
    [[nodiscard]] Zxid durable() const { return durable_; }
    [[nodiscard]] Zxid committed() const { return committed_; }
    [[nodiscard]] Zxid delivered() const { return delivered_; }
    [[nodiscard]] std::size_t in_flight() const { return in_flight_; }
    /// How long this process has run, excluding pauses. Timeouts use this clock, so that time in which the process was
    /// stopped or starved of CPU does not count against its peers or its disk.
    [[nodiscard]] Instant uptime() const { return uptime_; }
    void advance_uptime(Instant now) { uptime_ += std::min(now - std::exchange(now_, now), kPauseMin); }
    /// The identity of our current history; see ensemble_id.hpp.
    [[nodiscard]] HistoryIdentity identity() const;
    /// With the last zxid, it ranks our history in elections and promises.
    [[nodiscard]] Epoch epoch_in_votes() const;

    /// The timelines of our leader, or ours as the leader. The hard state gets them with the current epoch, or with the
    /// first record or snapshot that needs them.
    [[nodiscard]] const Timelines& leaders_timelines() const { return leaders_timelines_; }
    void follow_timelines(Timelines timelines) { leaders_timelines_ = std::move(timelines); }
    /// We lead, and our first transaction will have this zxid.
    [[gnu::cold]] void begin_timeline(Zxid first);

    /// The recorded epochs, which end with our current epoch or are empty. They are not persisted: after a restart we
    /// learn them from our peers.
    [[nodiscard]] const wire::RecordedEpochs& recorded() const { return recorded_; }
    void set_recorded(const wire::RecordedEpochs& epochs) {
        recorded_ = epochs.last == hard_state_.current_epoch ? epochs : wire::RecordedEpochs{};
    }

    /// No write to the disk is pending.
    [[nodiscard]] bool settled() const { return !disk_.rewriting() && durable_ == history_.last() && !disk_.saving(); }
    /// See DiskState::stalled().
    [[nodiscard]] Millis stalled() const { return disk_.stalled(uptime_, log_busy()); }
    /// We hold a fuzzy snapshot without all the records that make it consistent.
    [[nodiscard]] bool snapshot_incomplete() const { return history_.last() < hard_state_.fuzzy_until; }
    [[nodiscard]] bool is_member() const { return members_.names(options_.self); }
    /// Our disk may have lost transactions that we acknowledged, or its snapshot is incomplete.
    [[nodiscard]] bool proves_nothing() const;
    /// The reason for that is only that our history is a file copy.
    [[nodiscard]] bool holds_copy() const {
        return hard_state_.provenance != Provenance::kOwn && hard_state_.has_history && !snapshot_incomplete();
    }
    [[nodiscard]] const DiskState& disk() const { return disk_; }
    [[nodiscard]] DiskState& disk() { return disk_; }  // for the shell's reports. Writes begin in this class

    void recover(const Logged& logged);
    /// Drops durable records, delivered or not, until the window is within its limit. The log still has them.
    void trim();
    /// Fails, and appends nothing, if the record is a reconfig with invalid members.
    Result<void> append(LogRecord record, Outputs& out);
    void truncate(Zxid up_to, Outputs& out);
    /// Replaces the whole history by the snapshot that was received.
    void install(Zxid zxid, Outputs& out);

    // The transitions of the hard state. Each saves it once at most.

    /// Discovery: we refuse all lower epochs from now on. Requires that we know of no higher one.
    [[gnu::cold]] void accept_epoch(Epoch epoch, const Acceptance& acceptance, Outputs& out);
    /// Synchronisation: the accepted epoch becomes the current one, with the leader's members and timelines. Requires
    /// that its initial history is durable, because our votes now claim to have it (hazard Z-01).
    [[gnu::cold]] void enter_epoch(Epoch epoch, const InitialHistory& initial, Outputs& out);
    /// A standalone server has no epoch to enter, so its history counts from its first start. If it begins a
    /// history, its zxids have an epoch beyond `above`.
    [[gnu::cold]] void begin_standalone(Epoch above, Outputs& out);
    /// Our history must not serve any more (succession.hpp).
    [[gnu::cold]] void fence(Outputs& out);
    [[gnu::cold]] void rotate_key(const ClusterSecret& key, Outputs& out);
    /// A fuzzy snapshot is about to be installed. Our history is incomplete until complete_fuzzy_snapshot().
    [[gnu::cold]] void expect_fuzzy_snapshot(Outputs& out);
    /// The records up to the end of our history make that snapshot consistent.
    [[gnu::cold]] void complete_fuzzy_snapshot(Outputs& out);
    /// Saves and reports the members, if they have changed.
    void save_members(Outputs& out);
    /// Records whether a ZooKeeper server is a member, for the transactions from here on.
    void set_mixed(bool mixed, Outputs& out);
    /// Saves the entries of the other members, if they have changed and the disk has space.
    void save_keeper_support(const KeeperSupport& known, Outputs& out);
    /// Gives a migrated history its id, if that is due. Only while we serve, with the key that a quorum has. Returns
    /// whether it did.
    bool assign_history_id(Outputs& out);
    /// We serve, so a leader has confirmed our history: it is not provisional any more.
    void confirm_history(Outputs& out);

    /// Everything up to here is committed. Never goes back.
    void commit(Zxid up_to, Outputs& out);
    /// Some member has accepted this epoch: when we lead the next time, ours must be higher.
    void note_epoch(Epoch accepted) { epoch_noted_ = std::max(epoch_noted_, accepted); }
    [[nodiscard]] Epoch epoch_noted() const { return epoch_noted_; }
    void on(const HoldDeliveries& hold) { deliveries_held_ = hold.held; }
    /// Lets committed records be delivered before our own fsync, as long as the disk has space and the window holds all
    /// records that are not durable. This is safe because a quorum has them, and we vote only once we have them too.
    void deliver_early(bool early) { delivers_early_ = early; }
    /// Delivers all records that are due, unless deliveries are held.
    void deliver(Outputs& out);

    void on(const LogDurable& durable);
    void on(const HardStateSaved& saved, Outputs& out);
    void on(const SnapshotInstalled& installed);
    void on(const LogBegins& begins) { history_.begin_at(begins.after); }
    /// False: the records were not read for a pending delivery.
    bool on(const LogRead& read, Outputs& out);

    /// A new tag for ReadLog; never 0.
    [[nodiscard]] std::uint64_t next_tag() { return ++tag_last_; }

private:
    /// The core is stepped at least every 100 ms, so a longer gap is a pause.
    static constexpr Millis kPauseMin{150};

    [[nodiscard]] bool log_busy() const { return durable_ != history_.last() || disk_.rewriting() || reading_ != 0; }
    void begin_log_work() {
        if (!log_busy()) disk_.note_log_progress(uptime_);
    }
    void save(const HardState& state, Outputs& out);
    /// Saves the leader's timelines if the hard state lacks the one of this zxid.
    void save_timelines_for(Zxid zxid, Outputs& out);
    void deliver_up_to(Zxid bound, Outputs& out);
    void deliver(const LogRecord& record, Outputs& out);

    Options options_;
    History history_;
    HardState hard_state_;
    bool history_id_checked_ = false;  // no id can become due before the hard state changes
    Timelines leaders_timelines_;
    std::uint64_t timelines_begun_ = 0;
    bool timelines_unsaved_ = false;
    std::vector<AppendToLog> held_appends_;  // until the timelines are saved
    ConfigurationTracker members_;
    std::optional<std::uint64_t> revision_saved_;  // of the members
    Instant now_{};
    Instant uptime_{};
    Zxid durable_;
    Zxid committed_;
    Zxid delivered_;
    std::size_t in_flight_ = 0;  // records after delivered_; after a truncation, those of them in the window
    DiskState disk_;
    bool deliveries_held_ = false;
    bool delivers_early_ = false;
    Epoch epoch_noted_ = 0;
    wire::RecordedEpochs recorded_;
    std::uint64_t tag_last_ = 0;
    std::uint64_t reading_ = 0;  // tag of the ReadLog for records to deliver; 0: none is pending
};

}  // namespace zabd::zab
