// zabctl's signals during `lock`, `elect`, `register` and `watch --exec`. Asio's handler cannot serve here, because it does
// not tell Ctrl-C, which the job gets too, from a SIGINT that was sent to zabctl alone.
//
// - While there is a job, SIGINT and SIGTERM ask the supervisor to stop it, unless they are ignored.
// - SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGALRM, SIGWINCH and real-time signals are passed to the command as they are.
// - Without a job, a standby must survive what is meant for a running service, such as the signal of a log rotation.
//   Only SIGINT, SIGTERM, SIGQUIT, SIGALRM, and on a terminal SIGHUP, act as before. PID 1 cannot die of them, so there
//   all act as SIGTERM does.
// - SIGCONT is forwarded too, for `bg` (terminal.hpp).
// - SIGPIPE is ignored: a warning that nobody reads must not end the job.
// - SIGCHLD continues the supervisor, which cannot block SIGSTOP. It also reaps all other children, such as the
//   orphans that PID 1 inherits.
#pragma once

#include <sys/types.h>

namespace zabd::zabctl {

/// At most one may exist at a time.
class JobSignals {
public:
    JobSignals();
    ~JobSignals();
    JobSignals(const JobSignals&) = delete;
    JobSignals& operator=(const JobSignals&) = delete;

    /// `socket` leads to the supervisor. 0 and -1: there is no job.
    static void forward_to(pid_t supervisor, int socket);
    /// Whether SIGINT or SIGTERM has arrived.
    [[nodiscard]] static bool interrupted();
    /// If Ctrl-C was typed, ends this process by SIGINT. Only then does a calling bash script end too.
    static void repeat_ctrl_c();
};

/// Sets the dispositions and the mask with which zabctl was started.
void restore_inherited_signals();
/// Whether zabctl was started with this signal ignored.
[[nodiscard]] bool inherited_ignoring(int signal);

}  // namespace zabd::zabctl
