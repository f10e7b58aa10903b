#include "programs/zabd/start_check.hpp"

#include "base/system/background_call.hpp"
#include "base/system/file_call.hpp"
#include "base/text.hpp"
#include "config/listeners.hpp"
#include "config/optional_files.hpp"
#include "config/stored_members.hpp"
#include "net/listening_sockets.hpp"
#include "net/peer_listeners.hpp"
#include "server/clients/security_shell.hpp"
#include "server/convert/in_place_migration.hpp"
#include "server/data/storage_shell.hpp"
#include "server/system/role_query.hpp"
#include "storage/backup/store/open.hpp"
#include "storage/data_dir.hpp"
#include "storage/format_file.hpp"
#include "storage/hard_state.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

namespace zabd::programs {
namespace {

Result<void> check_addresses(const config::Config& config, bool is_hot_restart, const server::PortNumbers& running,
                             StartCheck& check) {
    for (const auto& listener : listeners_of(config)) {
        if (!listener.why_closed.empty()) continue;
        const auto possible = net::check_listening(listener.address, listener.port);
        if (possible.error.empty() || (possible.in_use && running.contains(listener.port))) continue;
        auto text = std::string(listener.prefix) + possible.error;
        if (const auto& lines = config.peer_lines();
            lines && listener.kind == config::Listener::Kind::kElection && !possible.in_use && !listener.imposed)
            text += net::own_line_hint(lines->self);
        if (!listener.required || possible.in_use ||
            (possible.name_fails && listener.waits_for_name && !is_hot_restart)) {
            check.obstacles.push_back(text);
        } else if (listener.imposed && (listener.is_for_clients() || former_election_port(config)) && !is_hot_restart) {
            check.problems.push_back(text + ". Correct this member's line with reconfig");
        } else {
            return failure(ErrorKind::kIo, text);
        }
    }
    for (auto& warning : config::loopback_name_warnings(config)) check.obstacles.push_back(std::move(warning));
    return {};
}

/// A start creates the file and its directories, so the nearest that exists decides.
Result<void> check_audit_file(const config::AuditConfig& audit) {
    const FileCall call(audit.file);
    std::error_code ignored;
    auto path = std::filesystem::absolute(audit.file, ignored);
    for (; ::access(path.c_str(), W_OK) != 0; path = path.parent_path()) {
        if (errno != ENOENT || !path.has_relative_path())
            return failure(ErrorKind::kIo,
                           audit.file.string() + ": cannot open the audit log: " + std::strerror(errno));
    }
    return {};
}

Result<void> check_audit_log(const config::AuditConfig& audit, std::vector<std::string>& obstacles) {
    if (!audit.enabled || audit.file.empty()) return {};
    // A running server repeats this check, and each call that hangs keeps a thread.
    if (std::ranges::count(FileCall::hung(), audit.file, &FileCall::Hung::path) == 0) {
        const BackgroundCall<Result<void>> check([audit] { return check_audit_file(audit); });
        if (check.done_within(config::kOptionalFileWaitMax)) return check.result();
    }
    obstacles.push_back(audit.file.string() + ": the audit log does not answer. Check its disk or share");
    return {};
}

Result<void> check_listening(const config::Config& config, bool is_hot_restart, const server::PortNumbers& running,
                             StartCheck& check) {
    const auto problems = ZABD_TRY(check_ports(config));
    for (const auto& problem : problems) check.problems.push_back(problem.text);
    check.isolated = std::ranges::any_of(problems, &config::PortProblem::isolates);
    if (const auto problem = is_hot_restart ? server::first_new_problem(config.data_dir, problems) : std::nullopt)
        return failure(ErrorKind::kBadConfig, "the running server goes on: " + problem->text);
    return check_addresses(config, is_hot_restart, running, check);
}

Result<void> check_data(const config::Config& config, bool is_running, std::vector<std::string>& obstacles) {
    ZABD_TRY(server::check_directories(config));
    const auto migration = server::check_migration({config.data_dir, config.log_dir, !config::votes_alone(config)});
    if (migration == server::Migration::kDue) {
        obstacles.push_back(config.data_dir.string() +
                            ": holds files of Apache ZooKeeper (version-2), whose data zabd migrates in place");
        return {};
    }
    auto usable = migration ? storage::check_data_dir(config.layout()) : std::unexpected(migration.error());
    if (!usable && usable.error().code != ErrorKind::kInUse) return std::unexpected(usable.error());
    if (!usable && !is_running) obstacles.push_back(std::move(usable.error().where));
    const auto members = ZABD_TRY(storage::read_stored_members(storage::real_file_system(), config.layout()));
    ZABD_TRY(check_plain_port_stays_closed(config, with_stored_members(config, members)));
    return config::check_stored_members(config, members);
}

}  // namespace

Result<std::vector<config::PortProblem>> check_ports(const config::Config& config) {
    ZABD_TRY(server::check_sasl(config.sasl));
    return config::check_listeners(config);
}

config::Config current_config(const config::Config& config) {
    if (!config.core.zab.reconfig_enabled) return config;
    const auto members = storage::read_stored_members(storage::real_file_system(), config.layout());
    return config::with_stored_members(config, members.value_or(""));
}

Result<void> check_mounts(const config::Config& config) {
    auto mounted = storage::check_log_mounted(storage::real_file_system(), config.layout());
    if (!mounted)
        mounted.error().where += " Nothing was changed. If the disk is lost, start a member empty, or use zabd recover";
    return mounted;
}

std::vector<std::string> check_archive(const config::Config& config) {
    const auto& keys = config.backup;
    auto warnings = config::archive_warnings(config);
    if (keys.archive_store.empty() || !warnings.empty()) return warnings;  // the environment file may hang
    const auto usable = backup::check_rclone(keys.archive_store, {.environment_file = keys.archive_environment_file});
    if (!usable) warnings.push_back("this server could not archive: " + usable.error().where);
    return warnings;
}

bool client_port_is_used(const config::Config& config) {
    return std::ranges::any_of(listeners_of(config), [](const config::Listener& one) {
        return one.is_for_clients() && net::check_listening(one.address, one.port).in_use;
    });
}

std::string summary_text(const config::Config& config) {
    auto text = listeners_text(config);
    const auto add = [&](std::string_view name, const std::string& value) {
        text += fmt::format("{:<26} {}\n", name, printable(value));
    };
    for (const auto& [key, directory] : {std::pair("dataDir", config.data_dir), {"dataLogDir", config.log_dir}}) {
        std::error_code ignored;
        const bool used =
            exists(storage::Layout(directory).home(), ignored) || exists(directory / "version-2", ignored);
        add(key, absolute(directory, ignored).lexically_normal().string() + (used ? "" : " (no data yet)"));
    }
    add("myid", config.ensemble ? std::to_string(std::to_underlying(config.ensemble->self)) : "none (standalone)");
    if (config.ensemble)
        for (const auto& [id, server] : config.ensemble->servers) add("member", wire::server_line(id, server));
    return text;
}

StartCheck check_start(const config::Config& config, bool is_hot_restart, const server::PortNumbers& running) {
    StartCheck check;
    check.data = check_data(config, !running.empty(), check.obstacles);
    check.listening = check_listening(current_config(config), is_hot_restart, running, check);
    if (check.listening && !is_hot_restart) check.listening = check_audit_log(config.audit, check.obstacles);
    return check;
}

}  // namespace zabd::programs
