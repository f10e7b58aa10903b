// The process management of a hot restart: spawning the new process, and switching it to the old one's user.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "config/jvm_flags.hpp"

#include <sys/types.h>

#include <filesystem>
#include <string>
#include <vector>

namespace zabd::server::hot_restart {

/// Why the exit of `process` would kill its successor too, judging by its position in a container. Empty: it would not.
[[nodiscard]] std::string why_unsupported(pid_t process);

/// Spawns the program again, which may be another version by now, with `--take-over`. It inherits only the standard
/// streams.
Result<pid_t> spawn_successor(std::vector<std::string> arguments);

/// Drops root's privileges to the user of `process`. Does nothing if there is no such process, or if it runs as root.
Result<void> become_user_of(pid_t process);

/// For the new process, before it has threads or files of its own.
/// As root, it becomes the user of the server in `data_dir`, so that this user can open the files later.
Result<void> prepare_successor(const std::filesystem::path& data_dir);

/// Reads only dataDir, which no flag of a script can set. Empty: the key is missing, which the full parse will report.
[[nodiscard]] std::filesystem::path data_dir_in(const std::filesystem::path& file);

/// Keeps root's hot restart, --check and --status from running scripts that the service's user may have written.
///
/// The scripts beside zoo.cfg run while the configuration is read, and may run any other file. So root becomes the
/// server's user before that. If no server runs, or one of root, the process stays root. Then nobody else may be able
/// to change zoo.cfg, the scripts, dataDir or the directories above them. A server's own child needs no check: it gains
/// no rights. A process that will not serve leaves dataDir out, and becomes the owner of the rest if that is a single
/// other user. That is for scripts that are asked for: config::read_jvm_flags() checks the others itself. Call it before the
/// configuration `file` is read. Does nothing unless this is root and bash may run scripts.
[[nodiscard]] Result<void> become_script_user(const std::filesystem::path& file, const config::Overrides& overrides,
                                              config::Scripts scripts, bool serves);

}  // namespace zabd::server::hot_restart
