// Lets bash run scripts, as ZooKeeper's zkServer.sh does, and asks it for their variables.
//
// Shell     One for all scripts, with this process's user and environment, without input. It is waited for without a
//           deadline. What the scripts print is not kept, because it may hold secrets.
// Errors    A syntax error, an exit, and any message that a file or command is missing or forbidden. bash would go on
//           after the last kind, without the flags that ZooKeeper's user got from there.
#pragma once

#include "base/result.hpp"

#include <filesystem>
#include <map>
#include <span>
#include <string>

namespace zabd::server {

/// Returns each variable of `names`; one that is not set is empty. ZOOCFGDIR is the directory of the first script.
[[nodiscard]] Result<std::map<std::string, std::string>> run_scripts(std::span<const std::filesystem::path> scripts,
                                                                     std::span<const char* const> names);

}  // namespace zabd::server
