// The command line, and the texts that zabd prints on its terminal.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "config/config_file.hpp"
#include "config/jvm_flags.hpp"
#include "programs/zabd/tree_import.hpp"
#include "server/convert/export.hpp"
#include "server/convert/import.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <variant>
#include <vector>

namespace zabd::programs {

// The same codes as ZooKeeper's. A broken invariant or a disk error while running ends the process with SIGABRT.
inline constexpr int kExitNormal = 0;
inline constexpr int kExitUnexpected = 1;  // cannot listen, or any error without a code of its own
inline constexpr int kExitBadConfig = 2;
inline constexpr int kExitNoData = 3;  // the data directory cannot be used: no access, corrupt, or in use

struct Command {
    config::Config config;
    std::string answer;      // --help, --version: print this text and exit
    bool check = false;      // --check: report whether a start would succeed, and exit
    bool status = false;     // --status: print the running server's role, and exit
    bool take_over = false;  // --take-over: hot restart of the running server, whose clients stay connected
    /// import, export: convert a directory and exit.
    std::variant<std::monostate, server::ImportOptions, TreeImportOptions, server::ExportOptions> conversion{};
    std::function<int()> subcommand{};  // of backup_commands.hpp or setup_commands.hpp: call it and exit
    config::Reread reread{};
};

/// Parses the arguments, and the configuration file if they name one. Fails with ErrorKind::kBadConfig; then
/// `warnings_before_error`, unless nullptr, gets the warnings about the file. `environment` looks up the variables that
/// may hold flags for ZooKeeper's JVM.
Result<Command> parse_command_line(
    int argument_count, const char* const* arguments,
    const config::GetEnvironment& environment = [](const char*) { return nullptr; },
    std::vector<std::string>* warnings_before_error = nullptr);

/// Each may be empty.
struct AdminAccess {
    std::string url;
    std::string token_file;
};

/// Printed after the start: addresses, data directory and, without a configuration file, commands to try.
[[nodiscard]] std::string greeting(const config::Config& config, std::uint16_t port, const AdminAccess& admin = {});

/// Log lines that name the HTTP endpoints which listen on loopback only. None without a configuration file. Port 0: the
/// endpoint is closed.
[[nodiscard]] std::vector<std::string> loopback_notes(const config::Config& config, std::uint16_t admin_port,
                                                      std::uint16_t metrics_port);

}  // namespace zabd::programs
