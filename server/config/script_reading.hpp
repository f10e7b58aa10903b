// Static analysis of shell scripts: finds out what they assign, without running them.
//
// Why       Outside /etc/zabd, zabd promises not to run the scripts beside zoo.cfg unless asked to. They were written
//           for ZooKeeper's user, and may have side effects, call a missing JVM, or have CRLF line ends.
// Rules     Assignments, export, unset, and `.` of a known absolute path are evaluated. What branches, loops and
//           functions assign is uncertain (script_variables.hpp). External programs cannot set variables, so they are
//           skipped.
// Errors    A command that could set any variable, such as eval, ends the analysis: "java.env:3: it runs eval".
#pragma once

#include "base/result.hpp"
#include "server/config/script_variables.hpp"

#include <filesystem>
#include <functional>
#include <optional>
#include <string>

namespace zabd::server {

/// The text of a script. nullopt: there is no such file.
using ReadScript = std::function<Result<std::optional<std::string>>(const std::filesystem::path& file)>;

/// From the disk. Fails for a file that is there and cannot be read, or has more than 1 MiB.
[[nodiscard]] Result<std::optional<std::string>> read_script_file(const std::filesystem::path& file);

/// Does nothing if there is no such file.
[[nodiscard]] Result<void> analyze_script(const std::filesystem::path& file, ScriptVariables& variables,
                                          const ReadScript& read = read_script_file);

}  // namespace zabd::server
