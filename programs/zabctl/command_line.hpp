// Parses words, from the process's arguments or from a line of the shell, into a command with its arguments.
#pragma once

#include "programs/zabctl/command.hpp"
#include "programs/zabctl/settings.hpp"

#include <CLI/CLI.hpp>

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

inline constexpr const char* kJsonFlag = "--json";

struct Invocation {
    Settings settings;
    std::unique_ptr<Command> command;  // nullptr: no command was given, or `answer` is set
    std::string answer;                // the output of --help or --version
};

class CommandLine {
public:
    enum class Place : std::uint8_t { kProcess, kShell };

    /// In the shell, the only setting accepted with a command is --json, and it applies to that line only.
    CommandLine(Place place, Settings defaults);
    CommandLine(const CommandLine&) = delete;  // the parser has pointers to the members
    CommandLine& operator=(const CommandLine&) = delete;

    /// After parse() of these words: the output for their command, or for the error. `line` is that of a script, or 0.
    [[nodiscard]] Output output_for(const std::vector<std::string>& typed, std::size_t line = 0) const;
    /// Call it once per object. Also accepts the syntax of zkCli.sh (zkcli_syntax.hpp). Throws Failure (kUsage).
    [[nodiscard]] Invocation parse(const std::vector<std::string>& typed);

    /// The parser of one command, for completion and help; nullptr if there is no such command.
    [[nodiscard]] CLI::App* find(std::string_view name);
    /// The top-level parser, for the settings before the command.
    [[nodiscard]] const CLI::App& parser() const { return app_; }
    [[nodiscard]] std::string help() { return app_.help(); }

private:
    void declare_json(CLI::App& parser);
    void declare_settings();
    [[nodiscard]] std::optional<ZkCliCall> zkcli_call(const std::vector<std::string>& typed) const;
    void add_stored_settings();
    void complete_source();
    void declare_commands(Place place);
    [[nodiscard]] Failure unknown_command(const std::vector<std::string>& words, std::size_t at);
    [[nodiscard]] Failure usage_failure(const CLI::ParseError& error);

    CLI::App app_;
    Place place_;
    enum class Stage : std::uint8_t { kWords, kSettings, kDone } stage_ = Stage::kWords;  // of parse()
    Settings settings_;
    std::vector<std::string> identity_words_;
    SettingsSource source_;
    std::map<std::string, std::string> keys_;  // flags that are also keys of that file
    bool kerberos_ = false;
    std::int64_t timeout_ms_;
    std::int64_t session_timeout_ms_;
    bool version_ = false;
    std::vector<std::unique_ptr<Command>> commands_;
    std::vector<CLI::App*> parsers_;  // parsers_[i] belongs to commands_[i]
};

}  // namespace zabd::zabctl
