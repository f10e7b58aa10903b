// Tracks a server's pending disk writes, and whether its disk has free space.
//
// Order     The shell answers saves of the hard state in the order in which they were asked for, each one once. The
//           same holds for rewrites of the log, which are truncations and installations of a snapshot. So counting is
//           enough.
// Rules     The log, the hard state and the checkpoint each have a stall timer. They may be on different disks, so the
//           progress of one says nothing about another.
// Effects   none. Time is an argument, in Replica::uptime().
//
// A save that changes the membership is pending until it and all earlier saves are done. It does not wait for later
// saves.
#pragma once

#include "base/time.hpp"
#include "zab/events.hpp"

namespace zabd::zab {

class DiskState {
public:
    /// No write waits for a single step of the checkpoint, so only the time beyond this counts as a stall.
    static constexpr Millis kCheckpointStepMax{5000};

    void begin_save(Instant now);
    /// Marks the most recent save as a membership change.
    void mark_members();
    void begin_rewrite() { ++rewrites_pending_; }

    void finish_save(Instant now);
    void finish_rewrite(Instant now);
    /// Restarts the log's stall timer: an operation has finished, an idle log has been given one, or the shell is
    /// delaying the reports of a working log.
    void note_log_progress(Instant now);
    void on(Instant now, const CheckpointStep& step);
    void on(const LogSpaceLow& log) { log_space_low_ = log.low; }
    void on(const DiskFull& disk) { full_ = disk.full; }

    [[nodiscard]] bool saving() const { return saves_pending_ != 0; }
    [[nodiscard]] bool saving_members() const { return saves_until_members_ != 0; }
    /// While this holds, LogDurable is about the log before the rewrite.
    [[nodiscard]] bool rewriting() const { return rewrites_pending_ != 0; }
    /// The longest time for which pending work has made no progress. `log_busy`: the log has such work.
    [[nodiscard]] Millis stalled(Instant now, bool log_busy) const;
    /// See LogSpaceLow.
    [[nodiscard]] bool log_space_low() const { return log_space_low_; }
    /// There is no disk space for new transactions.
    [[nodiscard]] bool full() const { return full_; }

private:
    int saves_pending_ = 0;
    int saves_until_members_ = 0;  // so many saves must finish before the members are on disk
    int rewrites_pending_ = 0;
    std::uint64_t checkpoint_step_ = 0;
    Instant log_progress_at_{};
    Instant save_progress_at_{};
    Instant checkpoint_progress_at_{};
    bool log_space_low_ = false;
    bool full_ = false;
};

}  // namespace zabd::zab
