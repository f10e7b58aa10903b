// Tracks a server's pending disk writes, and whether its disk has free space.
//
// Order     The shell answers saves of the hard state in the order in which they were asked for, each one once. The
//           same holds for rewrites of the log, which are truncations and installations of a snapshot. So counting is
//           enough.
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
    void begin_save() { ++saves_pending_; }
    /// Marks the most recent save as a membership change.
    void mark_members();
    void begin_rewrite() { ++rewrites_pending_; }

    void finish_save(Instant now);
    void finish_rewrite(Instant now);
    /// Restarts the stall timer: a write has finished, an idle disk has been given one, or the shell is delaying the
    /// reports of a working disk.
    void note_progress(Instant now);
    void on(const LogSpaceLow& log) { log_space_low_ = log.low; }
    void on(const DiskFull& disk) { full_ = disk.full; }

    [[nodiscard]] bool saving() const { return saves_pending_ != 0; }
    [[nodiscard]] bool saving_members() const { return saves_until_members_ != 0; }
    /// While this holds, LogDurable is about the log before the rewrite.
    [[nodiscard]] bool rewriting() const { return rewrites_pending_ != 0; }
    [[nodiscard]] Instant progress_at() const { return progress_at_; }
    /// See LogSpaceLow.
    [[nodiscard]] bool log_space_low() const { return log_space_low_; }
    /// There is no disk space for new transactions.
    [[nodiscard]] bool full() const { return full_; }

private:
    int saves_pending_ = 0;
    int saves_until_members_ = 0;  // so many saves must finish before the members are on disk
    int rewrites_pending_ = 0;
    Instant progress_at_{};
    bool log_space_low_ = false;
    bool full_ = false;
};

}  // namespace zabd::zab
