#include "zabctl/shell/shell.hpp"

#include "base/text.hpp"
#include "zabctl/command.hpp"
#include "zabctl/command_line.hpp"
#include "zabctl/reference.hpp"
#include "zabctl/version.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

class Help : public Command {
    std::string name_;
    bool markdown_ = false;

    void declare(CLI::App& app) override {
        app.add_option("command", name_, "Command to explain (default: all commands)")->type_name(kCommandType);
        app.add_flag("--markdown", markdown_, "Print the reference of all commands in Markdown, as in docs/zabctl.md");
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
        return parser->help();
    }
};

class Version : public Command {
    void declare(CLI::App&) override {}

    asio::awaitable<void> run(Context& context) override {
        context.output.show({{"version", version()}}, fmt::format("zabctl {}", version()));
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
        context.shell->quit();
        co_return;
    }
};

class ListHistory : public Command {
    static constexpr std::size_t kShown = 11;

    void declare(CLI::App&) override {}

    asio::awaitable<void> run(Context& context) override {
        const auto& lines = context.shell->history();
        auto values = Json::array();
        std::string text;
        for (auto i = lines.size() - std::min(lines.size(), kShown); i < lines.size(); ++i) {
            values.push_back({{"number", i}, {"line", lines[i]}});
            text += fmt::format("{}{} - {}", text.empty() ? "" : "\n", i, lines[i]);
        }
        context.output.show(values, text);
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
            throw Failure(kUsage, fmt::format("redo: there is no line {} in the history", number_));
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
                entry<ListHistory>("history", "Lists the latest lines with their numbers", CommandUse::kShellOnly),
                entry<Redo>("redo", "Runs a line of the history again", CommandUse::kShellOnly),
                entry<Help>("help", "Explains one command or all commands"),
                entry<Version>("version", "Prints the version of zabctl"),
                entry<Quit>("quit", "Exits the shell", CommandUse::kShellOnly),
                entry<Quit>("exit", "Exits the shell", CommandUse::kShellOnly),
            }};
}

}  // namespace zabd::zabctl
