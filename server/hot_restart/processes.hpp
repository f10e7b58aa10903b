// What a take-over needs of the operating system: beginning the new process, and making it like the old one.
#pragma once

#include "base/result.hpp"

#include <sys/types.h>

#include <filesystem>
#include <string>
#include <vector>

namespace zabd::server::hot_restart {

/// Why the end of this process would end its successor too, as far as its place in a container shows it. Empty: it
/// would not.
[[nodiscard]] std::string why_unsupported(pid_t process);

/// Begins the program anew, which may be another version by now, with `--take-over`. It inherits only the standard
/// streams.
Result<pid_t> spawn_successor(std::vector<std::string> arguments);

/// For root. Does nothing if there is no such process, or if it runs as root.
Result<void> become_user_of(pid_t process);

/// For the new process, before it has threads or files of its own:
///  - Closes what it has inherited. 0.2.0 leaves its listening sockets to it, whose ports could then not be opened.
///  - As root, becomes the user of the server in `data_dir`, so that this user can open the files later.
Result<void> prepare_successor(const std::filesystem::path& data_dir);

}  // namespace zabd::server::hot_restart
