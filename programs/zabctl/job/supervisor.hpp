// The process between zabctl and a job. It is a dead man's switch: it ends the job if zabctl stops renewing the lease,
// or if zabctl's end of their socket closes.
//
// - The supervisor has a process group of its own, blocks all signals and prints nothing. So what stops, kills or
//   blocks zabctl or its process group does not reach it.
// - The job gets a process group of its own, except on a terminal. A terminal has one foreground group, which the job
//   must share with the rest of its pipeline and with the calling script.
// - The witness is an idle `cat` in zabctl's group. If SIGTERM ends it, the sender has signalled that group or more.
//   It is another program so that `pkill -f zabctl` and `pidof zabctl` miss it.
// - The supervisor closes the pipe `running` when the command has ended, or the job is about to get SIGTERM.
// - It sends one JobReport and exits when no process of the job is left (descendants.hpp).
#pragma once

#include "programs/zabctl/job/stop_schedule.hpp"
#include "programs/zabctl/job/terminal.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <vector>

namespace zabd::zabctl {

struct JobOptions {
    std::vector<std::string> words;  // the program, which is searched in PATH, and its arguments
    JobLease lease;
    Millis grace{};  // see StopSchedule
    int input = 0;   // the descriptor that becomes its standard input
};

/// From zabctl to the supervisor.
struct JobMessage {
    enum class Kind : std::uint8_t { kRenew, kRevoke, kStop, kTerminalSignal, kPass };
    Kind kind{};
    int signal = 0;    // of kStop, kTerminalSignal and kPass
    JobLease lease{};  // of kRenew

    /// Never blocks, and may be called in a signal handler.
    void send(int socket) const;
};

struct JobReport {
    int exit_code = 0;                // of the command, or 128 + the signal that ended it
    int start_error = 0;              // errno, if the command did not start
    bool lost = false;                // the lease ended before the job did
    std::array<char, 256> stopped{};  // the names of those that had to be signalled after the command's end
};

/// Call it in a forked child that has all signals blocked.
[[noreturn]] void supervise(int socket, int running, JobOptions options, const JobTerminal& terminal) noexcept;

}  // namespace zabd::zabctl
