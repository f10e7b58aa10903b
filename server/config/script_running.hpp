// Lets bash run scripts, as ZooKeeper's `zkServer.sh start-foreground` does, and asks it for their variables.
//
// Shell     One for all scripts, with this process's user and environment, without input.
// Secrets   What the scripts print is not kept. An error repeats only paths and numbers of lines from it.
// Errors    A syntax error, an exit, a file or command that is missing or forbidden, and a file that a script tests or
//           reads in silence and may not read. bash would go on after the last two, without the flags that ZooKeeper's
//           user got from there.
#pragma once

#include "base/result.hpp"

#include <chrono>
#include <filesystem>
#include <map>
#include <span>
#include <string>

namespace zabd::server {

struct ScriptRun {
    std::filesystem::path configuration;  // the whole path of zoo.cfg, for ZOOCFG and ZOOCFGDIR
    std::span<const std::filesystem::path> scripts;
    std::span<const char* const> variables;
    std::chrono::milliseconds time_max = std::chrono::seconds(60);
};

/// Returns each of the variables; one that is not set is empty.
[[nodiscard]] Result<std::map<std::string, std::string>> run_scripts(const ScriptRun& run);

}  // namespace zabd::server
