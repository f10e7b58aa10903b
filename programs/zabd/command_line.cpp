#include "programs/zabd/command_line.hpp"

#include "base/host_port.hpp"
#include "base/suggestions.hpp"
#include "base/system/background_call.hpp"
#include "config/config_file.hpp"
#include "config/keys.hpp"
#include "config/listeners.hpp"
#include "programs/zabd/backup_commands.hpp"
#include "programs/zabd/setup_commands.hpp"
#include "server/hot_restart/processes.hpp"
#include "server/system/hung_files.hpp"
#include "server/system/version.hpp"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <chrono>
#include <filesystem>
#include <utility>

namespace zabd::programs {
namespace {

constexpr auto kAbout =
    "A coordination service for ZooKeeper clients.\n"
    "Without a configuration file, zabd starts a standalone server on 127.0.0.1:2181 with its data in ./zabd-data.";

constexpr auto kExitCodes =
    "Exit codes:\n"
    "  0  stopped by SIGTERM or SIGINT; or --help, --version, --check, --status or a subcommand succeeded\n"
    "  1  unexpected error, such as a port in use, a log disk that is not mounted, or a failed hot restart; or "
    "--status found no server that serves; or recover was not confirmed\n"
    "  2  invalid arguments or configuration\n"
    "  3  the data cannot be used: no access, corrupt, or in use by another process; or verify found a problem";

/// The command line. Its values win over those of the file.
struct Arguments {
    std::string file;
    config::Overrides overrides;
    std::string log_level = "info";
    bool check = false;
    bool status = false;
    bool take_over = false;
    bool run_scripts = false;
    server::ImportOptions import;
    TreeImportOptions tree_import;
    server::ExportOptions export_;
};

void declare(CLI::App& app, Arguments& arguments) {
    const auto not_empty = [](const std::string& word) { return word.empty() ? "it is empty" : ""; };
    app.add_option("zoo.cfg", arguments.file, "Configuration file in ZooKeeper's format")->check(not_empty);
    app.add_option("-p,--port", arguments.overrides.client_port, "Port for clients (0: choose a free port)");
    app.add_option("-a,--address", arguments.overrides.client_address,
                   "Address for clients (0.0.0.0, :: or '': all IPv4 and IPv6 addresses)");
    app.add_option("-d,--data-dir", arguments.overrides.data_dir,
                   "Directory for zabd's data: checkpoint and transaction log")
        ->check(not_empty);
    app.add_option("-l,--log-level", arguments.log_level, "Lowest level of messages to log to standard error")
        ->check(CLI::IsMember({"trace", "debug", "info", "warn", "warning", "error", "off"}))
        ->capture_default_str();
    app.add_flag("--check", arguments.check,
                 "Check the configuration as a start would, and exit. Does not check the data for corruption");
    app.add_flag(
        "--status", arguments.status,
        "Print the role of the server that runs with this data directory, and exit. Fails if it does not serve");
    app.add_flag(
        "--take-over", arguments.take_over,
        "Hot restart: replace the server that runs with this data directory. Clients without TLS stay connected");
    app.add_flag("--run-scripts", arguments.run_scripts,
                 "Let bash run java.env and the other scripts beside zoo.cfg even if another user can change them. "
                 "In /etc/zabd it always does");
    app.set_version_flag("-v,--version", "zabd " + server::zabd_version_text());
    app.footer(kExitCodes);
}

void declare_tree_import(CLI::App& import, TreeImportOptions& options) {
    auto* tree = import.add_option("--tree", options.file,
                                   "In place of --from: a file of `zabctl export --stat`, or - for standard input");
    tree->needs(import.add_option("--path", options.path, "Where the exported root goes, such as /"));
    import.add_option("--log-to", options.log_to, "New dataLogDir, if that is set");
    import.add_option("--epoch", options.epoch,
                      "Epoch of the new history, as the first member's import has printed it");
    add_history_option(import, "--id", options.id, "ID of the new history, as that import has printed it");
    import.add_flag("--incomplete", options.incomplete, "Accept an export that is cut off, or lacks hidden nodes");
    import.add_flag("--leave-open", options.leaves_open, "Accept open nodes that only a tenant has protected");
    for (const auto* name : {"--path", "--log-to", "--epoch", "--id", "--incomplete", "--leave-open"})
        import.get_option(name)->needs(tree);
    for (const auto* name : {"--from", "--log-from", "--ignore-digests"}) import.get_option(name)->excludes(tree);
    import.callback([&import] {
        if (import.count("--from") + import.count("--tree") == 0) throw CLI::RequiredError("--from or --tree");
        if (import.count("--to") == 0) throw CLI::RequiredError("--to");
    });
}

/// The subcommands import and export.
void declare_conversions(CLI::App& app, Arguments& arguments) {
    app.require_subcommand(0, 1);
    auto* import =
        app.add_subcommand("import", "Convert a data directory of Apache ZooKeeper, or an export of nodes, for zabd");
    import->add_option("--from", arguments.import.from, "dataDir of ZooKeeper. Stop the server first");
    import->add_option("--log-from", arguments.import.log_from, "dataLogDir of ZooKeeper, if it is set");
    import->add_option("--to", arguments.import.to,
                       "New dataDir for zabd. It must not exist yet, or hold nothing but myid");
    import->add_flag_callback(
        "--ignore-digests", [&arguments] { arguments.import.check_digests = false; },
        "Import the data even if their digest differs from the one that ZooKeeper recorded");
    declare_tree_import(*import, arguments.tree_import);
    auto* export_ = app.add_subcommand("export", "Convert a data directory of zabd for Apache ZooKeeper");
    export_->add_option("--from", arguments.export_.from, "dataDir of zabd. Stop the server first")->required();
    export_->add_option("--log-from", arguments.export_.log_from, "dataLogDir of zabd, if it is set");
    export_->add_option("--to", arguments.export_.to, "New dataDir for ZooKeeper. It must be empty or not exist yet")
        ->required();
}

/// The configuration without a file. Listens on loopback only, and answers the four-letter words that people and
/// clients try first (kazoo reads the server's version from envi).
config::Config embedded_config(const config::Overrides& overrides) {
    config::Config config;
    config.client_port = overrides.client_port.value_or(config.client_port);
    config.client_address = overrides.client_address.value_or(config.client_address);
    config.data_dir = config.log_dir = overrides.data_dir.value_or(config.data_dir);
    config.words = {"ruok", "srvr", "stat", "mntr", "conf", "envi", "isro"};
    config.admin.anonymous_readers = {"127.0.0.0/8"};
    config.settings = config::settings_of(config, {}, overrides);
    return config;
}

bool is_piped(const std::filesystem::path& file) {
    const FileCall call(file);
    std::error_code ignored;
    return std::filesystem::is_fifo(file, ignored);
}

/// --status needs only dataDir. So it goes on if another file that zoo.cfg names hangs, such as a token's.
config::ConfigReading config_for_status(const Arguments& arguments, const config::GetEnvironment& environment,
                                        config::Scripts scripts) {
    constexpr std::chrono::seconds kReadingMax{2};
    const BackgroundCall<config::ConfigReading> reading(
        [file = arguments.file, overrides = arguments.overrides, environment, scripts] {
            return config::read_with_flags(file, overrides, environment, scripts);
        });
    if (reading.done_within(kReadingMax) || is_piped(arguments.file)) return reading.result();
    auto overrides = arguments.overrides;
    if (!overrides.data_dir) overrides.data_dir = server::hot_restart::data_dir_in(arguments.file);
    if (overrides.data_dir->empty()) return reading.result();
    return {embedded_config(overrides), {}};
}

config::ConfigReading config_of(Arguments& arguments, const config::GetEnvironment& environment) {
    if (auto& address = arguments.overrides.client_address) {
        auto host = parse_host(*address);
        if (!host)
            return {failure(ErrorKind::kBadConfig,
                            "--address " + *address + " is not a host name or IP address. Set the port with --port"),
                    {}};
        address = std::move(*host);
    }
    const auto scripts = arguments.run_scripts ? config::Scripts::kRun : config::Scripts::kIfTrusted;
    const bool serves = !arguments.check && !arguments.status;
    const auto watch = serves ? server::HangWatch() : server::HangWatch::of_command();
    if ((arguments.take_over || !serves) && !arguments.file.empty())
        if (auto become = server::hot_restart::become_script_user(arguments.file, arguments.overrides, scripts, serves);
            !become)
            return {std::unexpected(std::move(become.error())), {}};
    const auto read_file = [&] {
        return arguments.status ? config_for_status(arguments, environment, scripts)
                                : config::read_with_flags(arguments.file, arguments.overrides, environment, scripts);
    };
    auto reading =
        arguments.file.empty() ? config::ConfigReading{embedded_config(arguments.overrides), {}} : read_file();
    if (reading.config) reading.config->log_level = arguments.log_level;
    return reading;
}

std::string shown_address(const config::Config& config) {
    const bool any =
        config.client_address.empty() || config.client_address == "0.0.0.0" || config.client_address == "::";
    return any ? "127.0.0.1" : config.client_address;
}

}  // namespace

Result<Command> parse_command_line(int argument_count, const char* const* arguments,
                                   const config::GetEnvironment& environment,
                                   std::vector<std::string>* warnings_before_error) {
    Arguments parsed;
    CLI::App app{kAbout, "zabd"};
    declare(app, parsed);
    std::function<int()> subcommand;
    declare_setup_commands(app, subcommand);
    declare_conversions(app, parsed);
    declare_backup_commands(app, subcommand);
    try {
        app.parse(argument_count, arguments);
    } catch (const CLI::CallForVersion& version) {
        return Command{.config = {}, .answer = std::string(version.what()) + "\n"};
    } catch (const CLI::CallForHelp&) {
        return Command{.config = {}, .answer = app.help()};  // of the subcommand, if one is named
    } catch (const CLI::ParseError& error) {
        const auto chosen = app.get_subcommands();
        const auto command = chosen.empty() ? "zabd" : "zabd " + chosen.front()->get_name();
        return failure(ErrorKind::kBadConfig, error.what() + (" (" + command + " --help lists all arguments)"));
    }
    if (subcommand) return Command{.config = {}, .answer = {}, .subcommand = subcommand};
    if (app.get_subcommand("import")->count("--tree") != 0) {
        parsed.tree_import.to = parsed.import.to;
        return Command{.config = {}, .answer = {}, .conversion = parsed.tree_import};
    }
    if (app.got_subcommand("import")) return Command{.config = {}, .answer = {}, .conversion = parsed.import};
    if (app.got_subcommand("export")) return Command{.config = {}, .answer = {}, .conversion = parsed.export_};
    auto [config, warnings, reread] = config_of(parsed, environment);
    if (config)
        return Command{.config = std::move(*config),
                       .answer = {},
                       .check = parsed.check,
                       .status = parsed.status,
                       .take_over = parsed.take_over,
                       .reread = std::move(reread)};
    if (warnings_before_error != nullptr) *warnings_before_error = std::move(warnings);
    return std::unexpected(std::move(config.error()));
}

std::string greeting(const config::Config& config, std::uint16_t port, const AdminAccess& admin) {
    const auto listener = main_client_listener(config);
    const auto where = !listener || port == 0
                           ? "no client port"
                           : host_port_text(listener->address, port) + (listener->plain ? "" : " (TLS)");
    const auto data = std::filesystem::absolute(config.data_dir).lexically_normal().string();
    auto text = fmt::format("zabd {} listens on {}, data directory {}\n", server::zabd_version(), where, data);
    if (const auto& ensemble = config.ensemble)
        text += fmt::format("This is member {} of the ensemble\n", std::to_underlying(ensemble->self));
    if (!admin.url.empty()) text += fmt::format("The admin page is at {}\n", admin.url);
    if (!admin.url.empty() && !admin.token_file.empty()) {
        text += fmt::format(
            "To {} there or with curl, sign in with the operator token. zabctl finds it by itself:\n"
            "  cat {}\n",
            config.file.empty() ? "make changes" : "see nodes", shell_word(admin.token_file));
    }
    if (!config.file.empty()) return text;
    const auto address = shown_address(config);
    text += fmt::format(
        "Try it in another terminal:\n"
        "  echo srvr | nc {0} {1}\n"
        "  python3 -c 'from kazoo.client import KazooClient as Z; z = Z(\"{2}\"); z.start(); "
        "print(z.create(\"/hello\", b\"world\"))'\n"
        "Press Ctrl-C to stop the server.\n",
        address, port, host_port_text(address, port));
    return text;
}

std::vector<std::string> loopback_notes(const config::Config& config, std::uint16_t admin_port,
                                        std::uint16_t metrics_port) {
    std::vector<std::string> notes;
    if (config.file.empty()) return notes;
    const auto add = [&](std::string_view what, const std::string& address, std::uint16_t port, std::string_view key) {
        if (port == 0 || !is_loopback(address)) return;
        notes.push_back(fmt::format("{} on {} accept connections from this machine only. To change this, set {}", what,
                                    host_port_text(address, port), key));
    };
    add("admin UI and API", config.admin.address, admin_port, "admin.serverAddress");
    add("metrics", config.metrics.address, metrics_port, "metricsProvider.httpHost");
    return notes;
}

}  // namespace zabd::programs
