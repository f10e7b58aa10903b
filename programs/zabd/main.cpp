#include "base/system/background_call.hpp"
#include "config/config.hpp"
#include "config/optional_files.hpp"
#include "programs/zabd/command_line.hpp"
#include "programs/zabd/serving.hpp"
#include "programs/zabd/start_check.hpp"
#include "server/convert/export.hpp"
#include "server/convert/import.hpp"
#include "server/hot_restart/processes.hpp"
#include "server/maintenance/stored_state.hpp"
#include "server/system/hung_files.hpp"
#include "server/system/role_query.hpp"
#include "server/system/server_log.hpp"
#include "server/system/version.hpp"

#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace {

using namespace zabd;
using namespace zabd::programs;

/// How long the end of the process waits until somebody reads the last lines of the log.
constexpr std::chrono::seconds kLogEndMax{3};
/// The same for threads that hang.
constexpr std::chrono::seconds kCleanupAtExitMax{2};

// NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): print_report() holds the report
const std::string& text_of(const std::string& report) { return report; }

int print_report(const auto& report) {
    if (report) {
        std::fputs(text_of(*report).c_str(), stdout);
        return kExitNormal;
    }
    return fail(report.error(), kExitNoData);
}

/// Also accepts a quarantine, a read-only disk, and corruption that has lost nothing.
Result<server::ExportReport> export_with_salvage(const server::ExportOptions& options) {
    auto report = server::export_zookeeper(options);
    if (report || report.error().code == ErrorKind::kInUse || report.error().code == ErrorKind::kNoSpace) return report;
    const auto stored = server::read_stored_state(storage::Layout(options.from, options.log_from));
    if (!stored || !stored->has_history()) return report;
    if (!stored->losses.empty() && report.error().code == ErrorKind::kBadConfig && stored->hard_state) return report;
    if (!stored->losses.empty())
        return failure(ErrorKind::kCorrupt, options.from.string() + ": " + stored->losses.front() +
                                                ". zabd recover can save the rest, and that can be exported");
    if (report.error().code == ErrorKind::kCorrupt)
        server::log_warning("{}. That part is not needed", report.error().where);
    return server::export_zookeeper(options, *stored->state, stored->hard_state.value_or(HardState{}));
}

void warn(const std::vector<std::string>& warnings) {
    for (const auto& warning : warnings) server::log_warning("{}", warning);
}

int print_check(const config::Config& config) {
    const auto watch = server::HangWatch::of_command();
    warn(config.warnings);
    warn(check_archive(config));
    if (const auto mounted = check_mounts(config); !mounted) return fail(mounted.error(), kExitUnexpected);
    const auto running = server::ask_ports(config.data_dir);
    if (!running.empty()) server::log_info("a server runs in this data directory, so this checks its restart");
    const auto check = check_start(config, false, running);
    for (const auto& obstacle : check.obstacles) server::log_warning("a start now would report: {}", obstacle);
    warn(check.problems);
    if (const auto warning = config::wanted_members_warning(config); !warning.empty()) warn({warning});
    if (!check.data) return fail(check.data.error(), kExitNoData);
    if (!check.listening) return fail(check.listening.error(), kExitUnexpected);
    if (check.isolated)
        return fail({ErrorKind::kBadConfig,
                     "this member could not join with sslQuorum=true: fix its certificate, as the warning about the "
                     "quorum port says"},
                    kExitUnexpected);
    if (server::log_level() <= server::LogLevel::kInfo)
        std::fputs(summary_text(current_config(config)).c_str(), stdout);
    std::fputs("the configuration is valid\n", stdout);
    return kExitNormal;
}

int print_status(const config::Config& config) {
    const auto watch = server::HangWatch::of_command();
    const auto role = server::ask_role(config.data_dir);
    if (!role) return fail(role.error(), kExitUnexpected);
    std::printf("Mode: %s\n", role->c_str());
    return kExitNormal;
}

int run(int argument_count, const char* const* arguments, BackgroundCleanup& cleanup) {
    std::vector<std::string> warnings;
    const auto command = parse_command_line(argument_count, arguments, std::getenv, &warnings);
    if (!command) {
        warn(warnings);
        return fail(command.error(), kExitBadConfig);
    }
    if (!command->answer.empty()) {
        std::fputs(command->answer.c_str(), stdout);
        return kExitNormal;
    }
    if (command->subcommand && ::getpid() == 1)  // the first process of a container ignores what it does not handle
        for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int number) { std::_Exit(128 + number); });
    if (command->subcommand) return command->subcommand();
    if (const auto* import = std::get_if<server::ImportOptions>(&command->conversion))
        return print_report(server::import_zookeeper(*import));
    if (const auto* import = std::get_if<TreeImportOptions>(&command->conversion))
        return print_report(import_tree(*import));
    if (const auto* export_ = std::get_if<server::ExportOptions>(&command->conversion))
        return print_report(export_with_salvage(*export_));
    // The only other name that --log-level accepts is "warning".
    server::set_log_level(server::parse_log_level(command->config.log_level).value_or(server::LogLevel::kWarning));
    if (const auto& file = command->config.sasl.kerberos_file; !file.empty())
        ::setenv("KRB5_CONFIG", file.c_str(), 1);  // before there are threads
    if (command->check) return print_check(command->config);
    if (command->status) return print_status(command->config);
    const auto prepared =
        command->take_over ? server::hot_restart::prepare_successor(command->config.data_dir) : Result<void>();
    server::log_in_background();
    if (command->config.log_as_json) server::log_as_json();
    if (!prepared) return fail(prepared.error(), kExitUnexpected);
    const ServingOptions options{command->take_over,
                                 {arguments, arguments + argument_count},
                                 server::ServiceManager(std::getenv),
                                 command->reread};
    return serve(command->config, options, cleanup);
}

int serve_or_fail(int argument_count, const char* const* arguments, BackgroundCleanup& cleanup) {
    try {
        return run(argument_count, arguments, cleanup);
    } catch (const std::exception& exception) {
        return fail({ErrorKind::kIo, exception.what()}, kExitUnexpected);
    }
}

}  // namespace

int main(int argument_count, char** arguments) {
    std::signal(SIGPIPE, SIG_IGN);  // the server keeps running if the reader of its output exits
    server::set_up_log();
    BackgroundCleanup cleanup;
    const int code = serve_or_fail(argument_count, arguments, cleanup);
    const bool tidy = cleanup.await(kCleanupAtExitMax);
    if (!server::end_log(kLogEndMax) || !tidy) std::_Exit(code);
    if (!background_calls_run()) return code;
    std::fflush(stdout);
    std::_Exit(code);
}
