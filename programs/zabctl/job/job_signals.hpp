// zabctl's signals during `lock` and `elect`. Asio's handler cannot serve here, because it does not tell Ctrl-C, which
// the job gets too, from a SIGINT that was sent to zabctl alone.
//
// - While there is a job, SIGINT, SIGTERM, SIGHUP and SIGQUIT are forwarded to the supervisor, unless they are ignored.
// - Without a job, these signals act as before. PID 1 cannot die of them, so there all act as SIGTERM does.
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
    /// If Ctrl-C was typed, ends this process by SIGINT. Only then does a calling bash script end too.
    static void repeat_ctrl_c();
};

/// Sets the dispositions and the mask with which zabctl was started.
void restore_inherited_signals();
/// Whether zabctl was started with this signal ignored.
[[nodiscard]] bool inherited_ignoring(int signal);

}  // namespace zabd::zabctl
