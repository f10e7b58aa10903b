// The subcommands that work on backups and on the directories of stopped servers (docs/backup.md).
#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace zabd::program {

/// If the command line names one of them, parsing sets `chosen`. That function prints, and returns the exit code.
void declare_backup_commands(CLI::App& app, std::function<int()>& chosen);

}  // namespace zabd::program
