// Decides when the core's writes reach the storage, and what the core learns of their progress.
// StorageShell and the simulator execute these decisions.
//
// Order     Writes keep their order. While a snapshot is being installed they wait, because they belong to the new log
//           and checkpoint. The core learns of a truncation before the progress that follows it, and of the free space
//           before the durable records.
// Effects   none but calls of `submit`, which may pass the core's next writes to admit() at once.
// Invariant Writes wait only during an installation.
#pragma once

#include "core/core.hpp"
#include "server/policy/feed_reach.hpp"
#include "server/policy/log_retention.hpp"
#include "server/policy/storage_progress.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace zabd::server {

class StorageSequencer {
public:
    using Submit = std::function<void(const core::Input&)>;
    using Write = std::variant<core::AppendToLog, core::PutCheckpoint, core::TruncateLog, core::SaveHardState>;

    /// What a log and a checkpoint hold when they are opened.
    struct Opened {
        Zxid log_begin{};
        Zxid logged{};
        Zxid checkpointed{};
    };
    /// What may wait for disk space, besides the log and the checkpoint.
    enum class Part : std::uint8_t { kHardState, kInstall };
    /// For the server's log.
    enum class SpaceChange : std::uint8_t { kNone, kLogOrCheckpointFull, kFreed };

    explicit StorageSequencer(Submit submit) : submit_(std::move(submit)) {}
    void start(const Opened& opened);

    /// True: execute the write now. False: it is dropped, or it was moved from and end_install() will return it.
    [[nodiscard]] bool admit(core::AppendToLog& write) { return !log_stopped_ && !defer(write); }
    [[nodiscard]] bool admit(core::TruncateLog& write);
    [[nodiscard]] bool admit(core::PutCheckpoint& write) { return !defer(write); }
    [[nodiscard]] bool admit(core::SaveHardState& write) { return !defer(write); }
    /// True: ask the log for its next segment. That happens at most once between two of its reports.
    [[nodiscard]] bool admit_segment_request() { return log_open() && !std::exchange(segment_requested_, true); }
    /// The zxid through which the log may remove its records now, if that has advanced.
    [[nodiscard]] std::optional<Zxid> advance_discard(const LogRetention::Readers& readers);
    /// What the log has to keep for feeds, if that has changed. Pass it on before advance_discard(). `spare_bytes`: free on
    /// the log's disk.
    [[nodiscard]] std::optional<storage::LogReach> advance_reach(const ReachLimits& limits, Instant now,
                                                                 std::uint64_t log_bytes, std::uint64_t spare_bytes);

    /// From now on, pass no progress of the old log and checkpoint.
    void begin_install();
    /// Returns the writes that have waited. Admit them again before the core gets SnapshotInstalled.
    [[nodiscard]] std::vector<Write> end_install(Zxid zxid);
    /// Later writes to the log are dropped, as if the process had ended before them: they are never acknowledged.
    void stop_log();

    /// Reports finished truncations and a new beginning of the log. Call report_progress() afterwards.
    void update(const storage::LogProgress& log);
    /// True: another batch is durable. Call report_progress() afterwards.
    [[nodiscard]] bool update(const storage::CheckpointProgress& checkpoint);
    /// Too many images wait for the checkpoint, so commits stall until its progress says otherwise.
    void set_checkpoint_behind() { progress_.set_checkpoint_behind(); }
    /// Call it at every tick. See core::CheckpointStep.
    void note_checkpoint_step(std::uint64_t number) {
        if (std::exchange(checkpoint_step_, number) != number) submit_(core::CheckpointStep{number});
    }
    /// True: the part has just begun to wait.
    bool set_waits_for_space(Part part, bool waits);
    SpaceChange report_progress();
    /// Repeats that commits are stalled on purpose, or the core would conclude that its disk hangs.
    SpaceChange on_tick();

    [[nodiscard]] bool installing() const { return installing_; }
    [[nodiscard]] bool log_stopped() const { return log_stopped_; }
    [[nodiscard]] bool log_open() const { return !log_stopped_ && !installing_; }
    [[nodiscard]] bool disk_full() const { return log_or_checkpoint_waits_ || hard_state_waits_ || install_waits_; }
    [[nodiscard]] Zxid log_begin() const { return log_begin_; }
    /// 0 during an installation: the old log says nothing about the records that wait.
    [[nodiscard]] Zxid zxid_durable() const { return installing_ ? Zxid{} : progress_.log().zxid_durable; }
    [[nodiscard]] const StorageProgress& progress() const { return progress_; }

private:
    bool defer(auto& write) {
        if (installing_) deferred_.emplace_back(std::move(write));
        return installing_;
    }
    SpaceChange report_disk_space();

    Submit submit_;
    bool installing_ = false;
    bool log_stopped_ = false;
    bool segment_requested_ = false;
    std::uint64_t checkpoint_step_ = 0;
    std::vector<Write> deferred_;

    // What waits for disk space.
    bool log_or_checkpoint_waits_ = false;
    bool hard_state_waits_ = false;
    bool install_waits_ = false;
    bool disk_full_reported_ = false;

    // Of the log and the checkpoint in use.
    StorageProgress progress_;
    std::deque<Zxid> truncations_pending_;  // admitted, but not yet reported as durable
    std::uint64_t truncations_reported_ = 0;
    Zxid log_begin_;
    LogRetention retention_;
    FeedReach reach_{{}, {}};
    storage::LogReach reach_reported_;
};

}  // namespace zabd::server
