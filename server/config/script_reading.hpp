// Follows shell scripts without running them, to learn what they assign.
//
// Followed  Assignments, export, unset, and `.` of a file whose whole path is known. Branches, loops and functions are
//           recognised, so that what they assign counts as a doubt (script_variables.hpp). Programs cannot set
//           variables, and are passed over.
// Errors    A command that could set any variable, such as eval, ends the reading: "java.env:3: it runs eval".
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
