// Sources scripts in bash, as ZooKeeper's `zkServer.sh start-foreground` does, and returns their variables.
//
// Effects   All scripts run in one shell, with this process's user and environment, and without standard input.
//           The scripts' output is discarded, as it may contain passwords. Errors quote only paths and line numbers.
// Errors    A syntax error, an exit, or a missing or unreadable file or command, even if the script only tests for an
//           unreadable file. bash would continue, but without the flags that ZooKeeper's user got from that file.
//           Also CRLF or a byte order mark in a script or in a file that it sources: bash takes them for parts of words.
#pragma once

#include "base/result.hpp"

#include <chrono>
#include <filesystem>
#include <map>
#include <span>
#include <string>

namespace zabd::config {

struct ScriptRun {
    std::filesystem::path configuration;  // the absolute path of zoo.cfg, for ZOOCFG and ZOOCFGDIR
    std::span<const std::filesystem::path> scripts;
    std::span<const char* const> variables;
    std::chrono::milliseconds time_max = std::chrono::seconds(60);
    bool checks_subshells = false;  // a command that fails in one, as in FLAGS=$(vault read), is an error too
};

/// Returns each of the variables; one that is not set is empty.
[[nodiscard]] Result<std::map<std::string, std::string>> run_scripts(const ScriptRun& run);

}  // namespace zabd::config
