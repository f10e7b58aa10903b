// A command of zabctl: its arguments and its action. The command line, the shell, tab completion, the help and the
// documentation all use these objects.
//
//     struct Sync : Command {
//         std::string path;
//         void declare(CLI::App& app) override { path_argument(app, path); }
//         asio::awaitable<void> run(Context& context) override { ... }
//     };
#pragma once

#include "client/types.hpp"
#include "programs/zabctl/context.hpp"

#include <CLI/CLI.hpp>
#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

class Command {
public:
    virtual ~Command() = default;
    /// Declares the flags and arguments and binds them to members of the command.
    virtual void declare(CLI::App& app) = 0;
    /// Gets the words after the command's name, once they are parsed. Throws Failure (kUsage) if their order is wrong.
    virtual void check_words(const std::vector<std::string>& /*words*/) const {}
    /// Called once, after parsing. Throws Failure or system_error.
    virtual boost::asio::awaitable<void> run(Context& context) = 0;
    /// To explain a refusal: it needs more than reading and writing.
    [[nodiscard]] virtual bool sets_acls() const { return false; }
};

enum class CommandUse : std::uint8_t { kAnywhere, kShellOnly };

struct CommandEntry {
    std::string_view name;
    std::string_view summary;
    std::unique_ptr<Command> (*make)();
    CommandUse use = CommandUse::kAnywhere;
};

template <class T>
CommandEntry entry(std::string_view name, std::string_view summary, CommandUse use = CommandUse::kAnywhere) {
    return {name, summary, [] { return std::unique_ptr<Command>(std::make_unique<T>()); }, use};
}

struct CommandFamily {
    std::string_view title;
    std::vector<CommandEntry> commands;
};

// Each family has its own file.
CommandFamily read_commands();
CommandFamily write_commands();
CommandFamily acl_commands();
CommandFamily watch_commands();
CommandFamily quota_commands();
CommandFamily export_import_commands();
CommandFamily backup_commands();
CommandFamily ensemble_commands();
CommandFamily lock_commands();
CommandFamily bench_commands();
CommandFamily shell_commands();
CommandFamily client_commands();
// Belong to the family of reading.
CommandEntry du_command();
CommandEntry find_command();
// Belong to the family of writing.
CommandEntry cp_command();
CommandEntry mv_command();
CommandEntry deleteall_command();
CommandEntry edit_command();
CommandEntry multi_command();
// Belongs to the family of locks.
CommandEntry register_command();
// Belongs to the family of bench.
CommandEntry top_command();
// Belong to the family of quotas.
CommandEntry limits_command();
CommandEntry tenant_command();
// Belong to the family of ACLs.
CommandEntry can_command();
CommandEntry credential_command();
// Belong to the family of the ensemble.
CommandEntry step_down_command();
CommandEntry members_command();
// Belong to the family of backup.
CommandEntry at_command();
CommandEntry undo_command();
CommandEntry history_command();
// Belongs to the family of export and import.
CommandEntry apply_command();

/// All families, in the order of the help and the documentation.
const std::vector<CommandFamily>& command_families();

// --- arguments and flags that several commands have ---

/// Types of arguments. Tab completion uses them, and the help shows them.
inline constexpr const char* kPathType = "PATH";
inline constexpr const char* kCommandType = "COMMAND";
inline constexpr const char* kTimeType = "TIME";
/// Free text, which may be empty. An argument of any other type must not be.
inline constexpr const char* kDataType = "DATA";

CLI::Option* path_argument(CLI::App& app, std::string& path);
/// Leaves `path` at its default, "/", if it is not given.
CLI::Option* optional_path_argument(CLI::App& app, std::string& path);
CLI::Option* version_option(CLI::App& app, std::int32_t& version);
CLI::Option* stat_flag(CLI::App& app, bool& with_stat);
CLI::Option* watch_flag(CLI::App& app, bool& watch);
/// Validators for numbers. Unlike those of CLI11, they add nothing to the type name in the help.
CLI::Validator above_zero();
/// An empty word, as from an unset variable, would count as 0 or as no argument.
CLI::Validator not_empty();
CLI::Validator from_to(std::int64_t least, std::int64_t most);
/// Converts "500ms", "10s", "2m", "12h", "7d" or a plain number of milliseconds to milliseconds, for an integer option.
CLI::AsNumberWithUnit time_in_ms();
/// Converts the same forms to seconds, for a floating-point option. A plain number means seconds.
CLI::AsNumberWithUnit time_in_seconds();

/// The path as the server has it, for a command that works without the chroot.
[[nodiscard]] std::string with_chroot(const Context& context, const std::string& path);

/// For a command that does not send the path as it is, so that no server would refuse it. Throws Failure.
void require_valid_path(const std::string& path);

/// Parses ACL entries (wire/acl_text.hpp) separated by commas. Throws Failure (kUsage) that names a malformed entry,
/// or one that is cut off. zkCli.sh accepts the latter, so `output` tells the dialect.
[[nodiscard]] client::AclList parse_acl(std::string_view text, const Output& output);

}  // namespace zabd::zabctl
