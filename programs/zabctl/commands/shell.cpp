#include "programs/zabctl/shell/shell.hpp"

#include "base/text.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/command_line.hpp"
#include "programs/zabctl/exit_code.hpp"
#include "programs/zabctl/version.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

/// Names and type as the help shows them: "-v,--version N", "path PATH".
std::string option_names(const CLI::Option& option) {
    auto name = option.get_name(false, true);
    if (option.get_positional()) name = option.get_name(true);
    const auto& type = option.get_type_name();
    return type.empty() || option.get_items_expected_max() == 0 ? name : name + " " + type;
}

std::string usage_of(const CLI::App& parser) {
    auto usage = parser.get_name();
    for (const auto* option : parser.get_options()) {
        if (!option->get_positional()) continue;
        const auto name = option->get_name(true);
        usage += option->get_required() ? " " + name : fmt::format(" [{}]", name);
    }
    return usage;
}

std::string section_of(const CommandEntry& entry, const CLI::App& parser) {
    auto text = fmt::format("#### `{}`\n\n{}.{}\n", usage_of(parser), entry.summary,
                            entry.use == CommandUse::kShellOnly ? " Available only in the shell." : "");
    std::string rows;
    for (const auto* option : parser.get_options()) {
        if (option->get_name() == "--help" || option->get_name() == kJsonFlag) continue;
        rows += fmt::format("| `{}` | {} |\n", option_names(*option), option->get_description());
    }
    if (!rows.empty()) text += "\n| argument | meaning |\n| --- | --- |\n" + rows;
    return text + "\n";
}

/// The reference of all commands in Markdown, generated from their declarations. docs/reference is made from it.
std::string markdown_reference() {
    CommandLine parsers(CommandLine::Place::kShell, Settings{});
    std::string text = "## Exit codes\n\n| code | meaning |\n| --- | --- |\n";
    for (const auto& [code, meaning] : kExitCodes)
        text += fmt::format("| {} | {} |\n", static_cast<int>(code), meaning);
    text += "\n## Commands\n\n";
    for (const auto& family : command_families()) {
        text += fmt::format("### {}\n\n", family.title);
        for (const auto& entry : family.commands) text += section_of(entry, *parsers.find(entry.name));
    }
    text.pop_back();
    return text;
}

class Help : public Command {
    std::string name_;
    bool markdown_ = false;

    void declare(CLI::App& app) override {
        app.add_option("command", name_, "Command to explain (default: all commands)")->type_name(kCommandType);
        app.add_flag("--markdown", markdown_, "Print the reference of all commands in Markdown, with all options");
    }

    asio::awaitable<void> run(Context& context) override {
        const auto text = markdown_ ? markdown_reference() : help(context);
        context.output.show({{"help", text}}, text);
        co_return;
    }

    std::string help(const Context& context) const {
        const auto place = context.shell ? CommandLine::Place::kShell : CommandLine::Place::kProcess;
        CommandLine parsers(place, context.settings);
        if (name_.empty()) return parsers.help();
        auto* parser = parsers.find(name_);
        if (!parser) throw Failure(kUsage, fmt::format("there is no command '{}'; `help` lists all commands", name_));
        return parser->help(parser->get_parent()->get_name());
    }
};

class Version : public Command {
    void declare(CLI::App&) override {}

    asio::awaitable<void> run(Context& context) override {
        context.output.show(
            {{"version", version()}},
            fmt::format("{}{}", context.output.zkcli() ? "ZooKeeper CLI version: 3.9-zabd-" : "zabctl ", version()));
        co_return;
    }
};

class Connect : public Command {
    std::string server_;

    void declare(CLI::App& app) override {
        app.add_option("server", server_, "host:port,host:port/chroot (default: the current servers)")
            ->type_name("SERVERS");
        // A server list may contain blanks: "a:2181, b:2181".
        app.allow_extras()->fallthrough(false)->callback([this, &app] {
            for (const auto& more : app.remaining()) server_ += " " + more;
        });
    }

    asio::awaitable<void> run(Context& context) override {
        const auto present = context.settings.server;
        context.connect(server_.empty() ? present : server_);
        auto* client = co_await context.client();
        if (context.output.zkcli()) co_return;
        const auto session = hex(client->session().id);
        context.output.show({{"server", client->server()}, {"session", session}},
                            fmt::format("connected to {}, session {}", client->server(), session));
    }
};

class Close : public Command {
    void declare(CLI::App&) override {}

    asio::awaitable<void> run(Context& context) override {
        co_await context.close();
        context.output.show({{"closed", true}});
    }
};

class Quit : public Command {
    void declare(CLI::App&) override {}

    asio::awaitable<void> run(Context& context) override {
        if (context.shell != nullptr) context.shell->quit();  // zkCli.sh takes it as an argument too
        co_return;
    }
};

class Redo : public Command {
    std::size_t number_ = 0;

    void declare(CLI::App& app) override {
        app.add_option("number", number_, "Number of the line, as shown by `history`")->type_name("N")->required();
    }

    asio::awaitable<void> run(Context& context) override {
        const auto& lines = context.shell->history();
        if (number_ + 1 >= lines.size())
            throw Failure(kUsage, fmt::format("redo: there is no line {} in the history", number_),
                          {"Command index out of range"});
        context.shell->redo(lines[number_]);
        co_return;
    }
};

}  // namespace

CommandFamily shell_commands() {
    return {"The shell",
            {
                entry<Connect>("connect", "Closes the connection and opens another one", CommandUse::kShellOnly),
                entry<Close>("close", "Closes the session", CommandUse::kShellOnly),
                entry<Redo>("redo", "Runs a line of the history again", CommandUse::kShellOnly),
                entry<Help>("help", "Explains one command or all commands"),
                entry<Version>("version", "Prints the version of zabctl"),
                entry<Quit>("quit", "Exits the shell", CommandUse::kShellOnly),
                entry<Quit>("exit", "Exits the shell", CommandUse::kShellOnly),
            }};
}

}  // namespace zabd::zabctl
