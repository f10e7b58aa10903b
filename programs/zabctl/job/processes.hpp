// What /proc shows of other processes.
//
// Errors    none. /proc may be missing, belong to another PID namespace, or hide a process (hidepid). The answers are
//           then empty or false. A visible process still shows its hidden children.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

namespace zabd::zabctl {

[[nodiscard]] std::vector<pid_t> children_of(pid_t process);
/// As `ps` shows it.
[[nodiscard]] std::string process_name(pid_t process);
[[nodiscard]] bool is_shell(pid_t process);
/// As a command does that a script has started with &.
[[nodiscard]] bool ignores_sigint(pid_t process);
/// Names the standard input of the process, such as "pipe:[4711]".
[[nodiscard]] std::string input_of(pid_t process);
/// Its standard input is a pipe that all writers have closed.
[[nodiscard]] bool input_has_ended(pid_t process);

}  // namespace zabd::zabctl
