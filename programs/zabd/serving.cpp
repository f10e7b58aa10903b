#include "programs/zabd/serving.hpp"

#include "admin/admin.hpp"
#include "base/text.hpp"
#include "config/listeners.hpp"
#include "config/optional_files.hpp"
#include "config/stored_members.hpp"
#include "programs/zabd/command_line.hpp"
#include "programs/zabd/start_check.hpp"
#include "server/convert/in_place_migration.hpp"
#include "server/data/disk_full_retry.hpp"
#include "server/hot_restart/processes.hpp"
#include "server/maintenance/repairs.hpp"
#include "server/runtime.hpp"
#include "server/system/allocator.hpp"
#include "server/system/held_signals.hpp"
#include "server/system/hung_files.hpp"
#include "server/system/process.hpp"
#include "server/system/server_log.hpp"
#include "storage/zookeeper_fence.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace zabd::programs {
namespace {

Result<void> migrate_zookeeper_data(const config::Config& config, const server::ServiceManager& service_manager) {
    const server::ServiceManager::TimeoutExtension extension(service_manager);
    const server::MigrationOptions options{config.data_dir, config.log_dir, !config::votes_alone(config)};
    const auto migration = ZABD_TRY(server::check_migration(options));
    if (migration == server::Migration::kEmptied) {
        server::log_warning(
            "this member starts empty: ZooKeeper's files were migrated before, and are stale. To migrate them again, "
            "remove zabd/ and {}",
            config.layout().migration_marker().filename().string());
    }
    if (migration != server::Migration::kDue) return storage::fence_former_zookeeper(config.layout());
    if (client_port_is_used(config))
        return failure(ErrorKind::kInUse,
                       config.data_dir.string() +
                           ": ZooKeeper may still run on this directory, as the client port is in use. Stop it first");

    const auto migrated = ZABD_TRY(server::migrate_in_place(options));
    ZABD_TRY(storage::fence_former_zookeeper(config.layout()));
    if (!migrated) return {};
    const auto& report = *migrated;
    for (const auto& note : report.notes) server::log_warning("{}", note);
    server::log_info(
        "migrated the data of ZooKeeper: zxid={} nodes={} sessions={}. Its files stay in version-2, but it can no "
        "longer start on them",
        hex(report.zxid), report.nodes, report.sessions);
    server::log_info("to go back with all later writes, see docs/migration.md#rollback-to-zookeeper");
    return {};
}

/// As `zabd --check`, beside the running server.
Result<void> check_restart(const config::Config& config) try {
    ZABD_TRY(check_mounts(config));
    const auto check = check_start(config);
    if (!check.data) return check.data;
    return check.problems.empty() || !check.listening ? check.listening
                                                      : failure(ErrorKind::kBadConfig, check.problems.front());
} catch (const std::exception& exception) {
    return failure(ErrorKind::kIo, exception.what());
}

Result<void> check_reopening(const config::Config& config) {
    const auto problems = check_ports(config);
    return problems ? Result<void>() : std::unexpected(problems.error());
}

/// Runs one Runtime after another: a repair, a restore or a failed hot restart reopens the server in the same process.
class ServerProcess {
public:
    ServerProcess(const config::Config& config, const ServingOptions& options, BackgroundCleanup& cleanup)
        : config_(config), options_(options), cleanup_(cleanup) {}

    /// Returns the exit code.
    int run_until_exit();

private:
    /// What follows a step. An exit code: the process ends. nullopt: a runtime serves with `incoming_`.
    using End = std::optional<int>;

    End check_config();
    End take_over();
    End serve_once();
    End run(server::Runtime& runtime, admin::Admin& admin, server::DiskFullRetry& retry);
    Result<void> save_only_copy(server::Runtime& runtime, server::DiskFullRetry& retry);
    void print_greeting(std::uint16_t port, const admin::Admin::Addresses& admin);
    End hand_over(server::hot_restart::OutgoingHandover outgoing);

    const config::Config& config_;
    config::Config current_;  // with the stored members, as the last runtime began
    std::vector<config::PortProblem> problems_;
    const ServingOptions& options_;
    BackgroundCleanup& cleanup_;
    server::HeldSignals signals_;
    const std::function<bool()> stops_ = [this] { return signals_.stop_requested(); };
    const std::shared_ptr<server::Repairs> repairs_ = std::make_shared<server::Repairs>();
    server::hot_restart::IncomingHandover incoming_;
    server::HangWatch hang_watch_ = server::HangWatch::of_server(config_, stops_);
};

int ServerProcess::run_until_exit() {
    if (const auto mounted = check_mounts(config_); !mounted) return fail(mounted.error(), kExitUnexpected);
    if (const auto end = check_config()) return *end;
    if (const auto end = options_.take_over ? take_over() : End()) return *end;
    server::DiskFullRetry retry(config_, options_.service_manager);
    const auto migrated = retry.run("migrate the data of ZooKeeper",
                                    [&] { return migrate_zookeeper_data(config_, options_.service_manager); });
    if (retry.stopped()) return kExitNormal;
    if (!migrated) return fail(migrated.error(), kExitNoData);
    while (!stops_())
        if (const auto end = serve_once()) return *end;
    return kExitNormal;
}

ServerProcess::End ServerProcess::check_config() {
    for (const auto& warning : config_.warnings) server::log_warning("{}", warning);
    for (const auto& warning : config::archive_warnings(config_)) server::log_warning("{}", warning);
    const auto current = current_config(config_);
    if (const auto closed = check_plain_port_stays_closed(config_, current); !closed)
        return fail(closed.error(), kExitBadConfig);
    auto problems = check_ports(current);
    if (!problems) return fail(problems.error(), kExitUnexpected);
    problems_ = std::move(*problems);
    for (const auto& problem : problems_) server::log_warning("{}", problem.text);
    return std::nullopt;
}

ServerProcess::End ServerProcess::take_over() {
    // Before the running server closes anything: if a certificate is broken by now, that server could not resume
    // either.
    const auto check = check_start(config_, true);
    if (!check.data) return fail(check.data.error(), kExitNoData);
    if (!check.listening) return fail(check.listening.error(), kExitUnexpected);
    const server::ServiceManager::TimeoutExtension extension(options_.service_manager);
    auto incoming = server::hot_restart::Predecessor::ask(config_, stops_);
    if (!incoming) return fail(incoming.error(), kExitUnexpected);
    if (*incoming) incoming_ = std::move(**incoming);
    server::hot_restart::await_data_unlocked(config_, stops_);
    return stops_() ? End(kExitNormal) : std::nullopt;
}

ServerProcess::End ServerProcess::serve_once() {
    constexpr std::chrono::milliseconds kCleanupMax{1000};
    std::optional<server::ServiceManager::TimeoutExtension> extension(std::in_place, options_.service_manager);
    Result<std::unique_ptr<server::Runtime>> runtime;
    const auto open = [&] {
        std::optional<server::HotStart> hot;
        if (!incoming_.handover.listening.empty())
            hot = server::HotStart{incoming_.handover.zxid, std::move(incoming_.preloaded)};
        runtime = server::Runtime::open(config_, repairs_, std::move(hot));
        return runtime ? Result<void>() : std::unexpected(runtime.error());
    };
    server::DiskFullRetry retry(config_, options_.service_manager);
    // In a hot restart, fail instead of waiting for disk space: the old process then resumes serving the clients.
    const auto opened = incoming_.predecessor ? open() : retry.run("open its data", open);
    if (retry.stopped()) return kExitNormal;
    if (!opened) return fail(opened.error(), kExitNoData);
    if (stops_()) (*runtime)->stop();  // the signal may have come before the runtime caught any
    current_ = current_config(config_);
    if (config_.serves_only_tls()) close_plain_port(current_);  // the stored members may be newer than check_config()
    auto admin = admin::Admin::open(current_, **runtime, std::exchange(incoming_.handover.http, {}));
    if (!admin) return fail(admin.error(), kExitUnexpected);
    if (const auto listening = (*runtime)->listen(std::exchange(incoming_, {})); !listening)
        return fail(listening.error(), kExitUnexpected);
    extension.reset();

    const auto end = run(**runtime, **admin, retry);
    auto outgoing = (*runtime)->release_handover();
    if (auto http = (*admin)->release_ports(); outgoing) outgoing->handover.http = std::move(http);
    cleanup_.add([admin = std::move(*admin), runtime = std::move(*runtime)]() mutable {
        admin.reset();
        runtime.reset();
    });
    if (end) return end;
    if (cleanup_.await(kCleanupMax)) server::release_free_memory();
    return outgoing ? hand_over(std::move(*outgoing)) : std::nullopt;
}

ServerProcess::End ServerProcess::run(server::Runtime& runtime, admin::Admin& admin, server::DiskFullRetry& retry) {
    const auto& service_manager = options_.service_manager;
    runtime.set_observer(admin.observer());
    runtime.set_process_context(
        {.service_manager = service_manager,
         .admin_port = admin.addresses().port,
         .problems = problems_,
         .on_ready =
             [&] {
                 print_greeting(runtime.port(), admin.addresses());
                 service_manager.ready();
             },
         .check_reopening = [config = current_] { return check_reopening(config); },
         .check_restart = check_restart,
         .reread = options_.reread ? options_.reread : [config = config_] { return Result<config::Config>(config); },
         .on_restart = [this] { return server::hot_restart::spawn_successor(options_.arguments); }});
    admin.start(runtime.port());
    const auto ran = runtime.run();
    admin.stop();
    if (!ran) return fail(ran.error(), kExitUnexpected);
    const server::ServiceManager::TimeoutExtension extension(service_manager);
    const auto saved = save_only_copy(runtime, retry);
    if (!saved) return fail({ErrorKind::kCorrupt, "the data is still corrupt: " + saved.error().where}, kExitNoData);
    return runtime.is_stopped() ? End(kExitNormal) : std::nullopt;
}

/// The end of the process would lose the state. So only a refusal or a signal ends the attempts, and no
/// signal does while disk space is all that is missing.
Result<void> ServerProcess::save_only_copy(server::Runtime& runtime, server::DiskFullRetry& retry) {
    for (std::string logged;;) {
        auto saved = retry.run("write the only intact copy of its data", [&] { return runtime.save_only_copy(); });
        if (saved || saved.error().code == ErrorKind::kCorrupt) return saved;
        if (saved.error().code == ErrorKind::kNoSpace) {
            if (retry.stopped())
                server::log_error(
                    "this server ends only after it has saved its state, which is only in memory. "
                    "Free disk space. SIGKILL loses that state");
            std::this_thread::sleep_for(std::chrono::seconds(1));
            continue;
        }
        if (runtime.is_stopped()) return saved;
        if (std::exchange(logged, saved.error().where) != saved.error().where)
            server::log_error(
                "cannot save the state, which is only in memory: {}. Fix the cause, and do not stop this server",
                logged);
        if (signals_.await_stop(std::chrono::seconds(1))) return saved;
    }
}

void ServerProcess::print_greeting(std::uint16_t port, const admin::Admin::Addresses& admin) {
    for (const auto& note : loopback_notes(config_, admin.port, admin.metrics_port)) server::log_info("{}", note);
    // Testcontainers and health checks wait for this line of ZooKeeper's, some of them with the address.
    if (const auto listener = main_client_listener(current_); listener && port != 0)
        server::log_info("binding to port {}:{}",
                         listener->address.empty() ? "0.0.0.0/0.0.0.0" : "/" + listener->address, port);
    const auto text = greeting(current_, port, {.url = admin.url, .token_file = admin.token_file});
    if (!config_.log_as_json)  // nobody may be reading
        return cleanup_.add([text] { (void)!TEMP_FAILURE_RETRY(::write(STDOUT_FILENO, text.data(), text.size())); });
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) server::log_info("{}", line);
}

ServerProcess::End ServerProcess::hand_over(server::hot_restart::OutgoingHandover outgoing) {
    auto& [successor, handover, free_memory] = outgoing;
    if (stops_()) {
        successor.refuse("it was told to stop");
        return kExitNormal;
    }
    const server::ServiceManager::TimeoutExtension extension(options_.service_manager);
    options_.service_manager.status("hot restart in progress");
    if (const auto replaced = successor.hand_over(handover, config_.hot_restart_timeout, stops_); !replaced) {
        if (stops_()) {
            server::log_info("{}", replaced.error().where);
            return kExitNormal;
        }
        server::log_error("this process goes on: {}", replaced.error().where);
        if (free_memory) free_memory();
        server::hot_restart::await_data_unlocked(config_, stops_);
        incoming_ = {std::move(handover)};
        return std::nullopt;
    }
    handover = {};  // else a client that the successor disconnects would not notice
    options_.service_manager.set_main_process(successor.process());
    server::log_info("hot restart complete: the new process serves the clients");
    if (stops_()) successor.stop();
    if (free_memory) free_memory();
    return kExitNormal;
}

}  // namespace

int fail(const Error& error, int code) {
    server::log_error("{}", error.where);
    return error.code == ErrorKind::kBadConfig ? kExitBadConfig : code;
}

int serve(const config::Config& config, const ServingOptions& options, BackgroundCleanup& cleanup) {
    server::raise_descriptor_limit();
    server::explain_failed_allocations();
    return ServerProcess(config, options, cleanup).run_until_exit();
}

void BackgroundCleanup::add(std::move_only_function<void()> work) {
    std::packaged_task<void()> task(std::move(work));
    pending_.push_back(task.get_future());
    std::thread(std::move(task)).detach();
}

bool BackgroundCleanup::await(std::chrono::milliseconds max) {
    const auto deadline = std::chrono::steady_clock::now() + max;
    std::erase_if(pending_, [&](const auto& one) { return one.wait_until(deadline) == std::future_status::ready; });
    return pending_.empty();
}

}  // namespace zabd::programs
