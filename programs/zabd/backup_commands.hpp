// The subcommands that work on backups and on the directories of stopped servers (docs/backup.md).
#pragma once

#include "base/lineage.hpp"

#include <functional>
#include <optional>

namespace CLI {
class App;
}

namespace zabd::programs {

/// If the command line names one of them, parsing sets `chosen`. That function prints, and returns the exit code.
void declare_backup_commands(CLI::App& app, std::function<int()>& chosen);

void add_history_option(CLI::App& app, const char* name, std::optional<HistoryId>& id, const char* help);

}  // namespace zabd::programs
