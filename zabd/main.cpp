#include "server/config/config.hpp"
#include "server/config/listeners.hpp"
#include "server/convert/export.hpp"
#include "server/convert/import.hpp"
#include "server/hot_restart/processes.hpp"
#include "server/maintenance/stored_state.hpp"
#include "server/monitor/server_log.hpp"
#include "server/role_query.hpp"
#include "server/version.hpp"
#include "zabd/command_line.hpp"
#include "zabd/serving.hpp"
#include "zabd/start_check.hpp"

#include <nlohmann/json.hpp>
#include <spdlog/pattern_formatter.h>
#include <spdlog/spdlog.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace {

using namespace zabd;
using namespace zabd::program;

/// How long the end of the process waits until somebody reads the last lines of the log.
constexpr std::chrono::seconds kLogEndMax{3};
/// The same for threads that hang.
constexpr std::chrono::seconds kCleanupAtExitMax{2};

/// The message as a JSON string. Bytes that are no UTF-8 become U+FFFD.
class QuotedMessage final : public spdlog::custom_flag_formatter {
public:
    void format(const spdlog::details::log_msg& line, const std::tm&, spdlog::memory_buf_t& out) override {
        const nlohmann::json message = std::string(line.payload.begin(), line.payload.end());
        const auto text = message.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
        out.append(text.data(), text.data() + text.size());
    }
    [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
        return std::make_unique<QuotedMessage>();
    }
};

/// The server's log as JSON lines (zabd.logFormat=json):
/// {"time":"2026-01-31T09:30:00.125Z","level":"info","message":"..."}
/// For all following lines of spdlog's default logger.
void log_as_json() {
    auto formatter = std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc);
    formatter->add_flag<QuotedMessage>('*').set_pattern(
        R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l","message":%*})");
    spdlog::set_formatter(std::move(formatter));
}

int print_report(const auto& report) {
    if (report) return std::fputs(server::text_of(*report).c_str(), stdout), kExitNormal;
    return fail(report.error(), kExitNoData);
}

/// Also accepts a quarantine, a read-only disk, and corruption that has lost nothing.
Result<server::ExportReport> export_with_salvage(const server::ExportOptions& options) {
    auto report = server::export_zookeeper(options);
    if (report || report.error().code == ErrorKind::kInUse || report.error().code == ErrorKind::kNoSpace) return report;
    const auto stored =
        server::read_stored_state({options.from, options.log_from.empty() ? options.from : options.log_from});
    if (!stored || !stored->has_history()) return report;
    if (!stored->losses.empty() && report.error().code == ErrorKind::kBadConfig && stored->hard_state) return report;
    if (!stored->losses.empty())
        return failure(ErrorKind::kCorrupt, options.from.string() + ": " + stored->losses.front() +
                                                ". zabd recover can save the rest, and that can be exported");
    if (report.error().code == ErrorKind::kCorrupt) spdlog::warn("{}. That part is not needed", report.error().where);
    return server::export_zookeeper(options, *stored->state, stored->hard_state.value_or(HardState{}));
}

void warn(const std::vector<std::string>& warnings) {
    for (const auto& warning : warnings) spdlog::warn("{}", warning);
}

int print_check(const server::Config& config) {
    warn(config.warnings);
    if (const auto mounted = check_mounts(config); !mounted) return fail(mounted.error(), kExitUnexpected);
    const auto check = check_start(config);
    for (const auto& obstacle : check.obstacles) spdlog::warn("a start now would report: {}", obstacle);
    warn(check.problems);
    if (!check.data) return fail(check.data.error(), kExitNoData);
    if (!check.listening) return fail(check.listening.error(), kExitUnexpected);
    if (spdlog::should_log(spdlog::level::info)) std::fputs(listeners_text(current_config(config)).c_str(), stdout);
    std::fputs("the configuration is valid\n", stdout);
    return kExitNormal;
}

int print_status(const server::Config& config) {
    const auto role = server::ask_role(config.data_dir);
    if (!role) return fail(role.error(), kExitUnexpected);
    std::printf("Mode: %s\n", role->c_str());
    return kExitNormal;
}

int run(int argument_count, const char* const* arguments, BackgroundCleanup& cleanup) {
    std::vector<std::string> warnings;
    const auto command = parse_command_line(argument_count, arguments, std::getenv, &warnings);
    if (!command) return warn(warnings), fail(command.error(), kExitBadConfig);
    if (!command->answer.empty()) return std::fputs(command->answer.c_str(), stdout), kExitNormal;
    if (command->subcommand) return command->subcommand();
    if (const auto* import = std::get_if<server::ImportOptions>(&command->conversion))
        return print_report(server::import_zookeeper(*import));
    if (const auto* export_ = std::get_if<server::ExportOptions>(&command->conversion))
        return print_report(export_with_salvage(*export_));
    spdlog::set_level(spdlog::level::from_str(command->config.log_level));
    if (const auto& file = command->config.sasl.kerberos_file; !file.empty())
        ::setenv("KRB5_CONFIG", file.c_str(), 1);  // before there are threads
    if (command->check) return print_check(command->config);
    if (command->status) return print_status(command->config);
    const auto prepared =
        command->take_over ? server::hot_restart::prepare_successor(command->config.data_dir) : Result<void>();
    server::log_in_background();
    if (command->config.log_as_json) log_as_json();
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
    return code;
}
