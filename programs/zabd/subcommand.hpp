// Connects a subcommand's class to the parser. The class has `void declare(CLI::App&)` and `int run()`.
#pragma once

#include <CLI/CLI.hpp>

#include <functional>
#include <memory>

namespace zabd::programs {

template <class Subcommand>
void declare_subcommand(CLI::App* app, std::function<int()>& chosen) {
    const auto command = std::make_shared<Subcommand>();
    command->declare(*app);
    app->callback([command, &chosen] { chosen = [command] { return command->run(); }; });
}

}  // namespace zabd::programs
