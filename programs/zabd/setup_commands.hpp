// The subcommands that set up an ensemble (docs/production.md).
#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace zabd::programs {

/// If the command line names one of them, parsing sets `chosen`. That function prints, and returns the exit code.
void declare_setup_commands(CLI::App& app, std::function<int()>& chosen);

}  // namespace zabd::programs
