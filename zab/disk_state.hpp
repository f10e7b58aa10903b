// Tracks whether a server's disk makes progress and has free space, and the pending rewrites of its log.
//
// Order     The shell answers rewrites of the log, which are truncations and installations of a snapshot, in the order
//           in which they were asked for, each one once. So counting is enough.
// Rules     The log, the hard state and the checkpoint each have a stall timer. They may be on different disks, so the
//           progress of one says nothing about another.
// Effects   none. Time is an argument, in Replica::uptime().
#pragma once

#include "base/time.hpp"
#include "zab/events.hpp"

namespace zabd::zab {

class DiskState {
public:
    /// No write waits for a single step of the checkpoint, so only the time beyond this counts as a stall.
    static constexpr Millis kCheckpointStepMax{5000};

    void begin_rewrite() { ++rewrites_pending_; }
    void finish_rewrite(Instant now);
    void finish_save(Instant now);
    /// No save of the hard state is pending, so the stall timer of the next one starts no earlier than now.
    void note_saves_idle(Instant now) { save_progress_at_ = now; }
    /// Restarts the log's stall timer: an operation has finished, an idle log has been given one, or the shell is
    /// delaying the reports of a working log.
    void note_log_progress(Instant now);
    void on(Instant now, const CheckpointStep& step);
    void on(const LogSpaceLow& log) { log_space_low_ = log.low; }
    void on(const DiskFull& disk) { full_ = disk.full; }

    /// While this holds, LogDurable is about the log before the rewrite.
    [[nodiscard]] bool rewriting() const { return rewrites_pending_ != 0; }
    /// What has work that is not finished.
    struct Pending {
        bool log = false;
        bool hard_state = false;
    };
    /// The longest time for which pending work has made no progress.
    [[nodiscard]] Millis stalled(Instant now, Pending pending) const;
    /// See LogSpaceLow.
    [[nodiscard]] bool log_space_low() const { return log_space_low_; }
    /// There is no disk space for new transactions.
    [[nodiscard]] bool full() const { return full_; }

private:
    int rewrites_pending_ = 0;
    std::uint64_t checkpoint_step_ = 0;
    Instant log_progress_at_{};
    Instant save_progress_at_{};
    Instant checkpoint_progress_at_{};
    bool log_space_low_ = false;
    bool full_ = false;
};

}  // namespace zabd::zab
