#include "admin/admin.hpp"

#include "admin/audit/audit_log.hpp"
#include "admin/auth/access.hpp"
#include "admin/auth/caller_credentials.hpp"
#include "admin/auth/local_token.hpp"
#include "admin/auth/token_files.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/disk_facts.hpp"
#include "admin/dispatch.hpp"
#include "admin/member_queries.hpp"
#include "admin/metrics/role_changes.hpp"
#include "admin/metrics/sampler.hpp"
#include "admin/metrics/slow_requests.hpp"
#include "admin/metrics/stages.hpp"
#include "admin/ports.hpp"
#include "admin/read_gate.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "admin/waiting/wait_list.hpp"
#include "admin/wanted_members.hpp"
#include "base/host_port.hpp"
#include "config/listeners.hpp"
#include "net/http/http.hpp"
#include "server/feed/revoked_certificates.hpp"
#include "server/runtime.hpp"
#include "server/system/server_log.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <fmt/format.h>
#include <pthread.h>

#include <csignal>
#include <exception>
#include <optional>
#include <thread>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;

constexpr std::chrono::milliseconds kStopMax{200};  // for coroutines to end after their connections are closed

/// Everybody who reaches the provider's port may read the metrics, so any Host header is accepted. If the port listens
/// on loopback only, pages of other sites must not reach it through a browser on this machine.
config::Config metrics_access(config::Config config) {
    config.admin.address = config.metrics.address;
    return config;
}

std::string url_of(const config::AdminConfig& admin, std::uint16_t port) {
    const bool all = admin.address.empty() || admin.address == "0.0.0.0" || admin.address == "::";
    return fmt::format("{}://{}/", admin.tls ? "https" : "http",
                       host_port_text(all ? "127.0.0.1" : admin.address, port));
}

}  // namespace

struct Admin::Impl final : public server::RuntimeObserver {
    Impl(const config::Config& given, server::Runtime& runtime, std::unique_ptr<AuditLog> audit_log)
        : config(given),
          audit(std::move(audit_log)),
          queries(runtime.queries()),
          ports(io, config, runtime.spare_descriptors(), server::revocation_check(runtime.credentials())),
          credentials(io, queries, gate, runtime.credentials()),
          sessions(io, config, queries, ports.capacity(), gate),
          history_file(config.layout().file(storage::SideFile::kMetricsHistory), disk_jobs),
          slow_requests(config.layout().file(storage::SideFile::kSlowRequests), disk_jobs),
          sampler(io, queries, history_file, stages),
          member_queries(io, queries, config),
          services{io,           config,        queries, runtime.data(), sessions,       gate,  role_waiters, sampler,
                   role_changes, slow_requests, stages,  *audit,         member_queries, disks, credentials},
          access(config),
          team_access(config, Access::Port::kTeams),
          provider_access(metrics_access(config)) {}

    void add_routes() {
        add_command_routes(router, services);
        add_shed_routes(router, services);
        add_snapshot_routes(router, services);
        add_backup_routes(router, services);
        add_past_routes(router, services);
        add_metric_routes(router, services);
        add_tree_routes(router, services);
        add_tree_write_routes(router, services);
        add_transfer_routes(router, services);
        add_grant_routes(router, services);
        add_change_routes(router, services);
        add_event_routes(router, services);
        add_session_routes(router, services);
        add_watch_routes(router, services);
        add_lock_routes(router, services);
        add_ensemble_routes(router, services);
        add_limit_routes(router, services);
        add_tenant_routes(router, services);
        add_credential_routes(router, services);
        add_server_info_routes(router, services);
        add_top_routes(router, services);
        add_load_routes(router, services);
        add_slow_request_routes(router, services);
        add_history_routes(router, services);
        add_health_routes(router, services);
        add_audit_routes(router, services);
        add_openapi_routes(router, services);
        add_page_routes(router, services);
    }

    Result<void> listen(std::vector<net::HandedPort> inherited) {
        if (config.admin.enabled) add_routes();
        const Ports::Handlers handlers{
            .endpoint =
                [this](http::Request request) { return dispatch(router, access, services, std::move(request)); },
            .teams =
                [this](http::Request request) { return dispatch(router, team_access, services, std::move(request)); },
            .metrics = [this](http::Request request) { return answer_metrics(std::move(request)); }};
        ZABD_TRY(ports.open(handlers, std::move(inherited)));
        endpoint = ports.find(Ports::Kind::kAdmin);
        if (endpoint && endpoint->tls() != nullptr) services.https["admin"] = endpoint->tls();
        if (const auto* secure = ports.find(Ports::Kind::kSecureMetrics)) services.https["metrics"] = secure->tls();
        return {};
    }

    [[nodiscard]] Addresses addresses() const {
        const auto* provider = ports.find(Ports::Kind::kMetrics);
        return {.port = endpoint ? endpoint->port() : std::uint16_t{0},
                .metrics_port = provider ? provider->port() : std::uint16_t{0},
                .url = endpoint ? url_of(config.admin, endpoint->port()) : "",
                .token_file = local_token_file(config).string()};
    }

    asio::awaitable<http::Response> answer_metrics(http::Request request) {
        auto response = error_reply(404, "NotFound", "the only path on this port is /metrics");
        const bool read = request.method == "GET" || request.method == "HEAD";
        auto refused = is_loopback(config.metrics.address) ? provider_access.check_site(request) : std::nullopt;
        if (refused) {
            response = std::move(refused->response);
        } else if (!read) {
            response = error_reply(405, "MethodNotAllowed", "/metrics supports only GET and HEAD");
            response.headers.emplace_back("Allow", "GET, HEAD");
        } else if (request.path == "/metrics") {
            auto task = metrics_reply(services);
            response = co_await std::move(task);
        }
        add_common_headers(response);
        co_return response;
    }

    void run() {
        ::pthread_setname_np(::pthread_self(), "zabd-admin");
        while (!io.stopped()) run_some([this] { io.run(); });
        token_listeners.clear();
        released = ports.stop();
        token_files.stop();
        credentials.stop();
        sampler.stop();
        wanted_members.stop();
        sessions.stop();
        work.reset();
        io.restart();
        run_some([this] { io.run_for(kStopMax); });
    }

    void run_some(const auto& run_loop) {
        try {
            run_loop();
        } catch (const std::exception& exception) {
            log_failure(exception.what());
        }
    }

    void start(std::uint16_t client_port) {
        if (endpoint && config.requires_authentication() && !config.admin.anonymous_readers.empty())
            server::log_warning("admin: clients must authenticate, so zabd.admin.anonymousReaders are only monitors");
        const bool answers_members = config.admin.enabled && config.ensemble;  // even if our HTTP port was in use
        const bool has_port = endpoint || ports.find(Ports::Kind::kTeams) || config.metrics.enabled;
        const bool serves = has_port || answers_members || wanted_members.is_configured();
        if (!serves && !token_files.has_files()) return;
        asio::post(io, [this, serves] {
            token_files.start();
            if (!serves) return;
            member_queries.update_members_soon();
            slow_requests.open();
            sampler.start();
            wanted_members.start();
        });
        if (endpoint)
            token_listeners = announce_local_token(
                io, config, {.client = client_port, .http = endpoint->port(), .http_addresses = endpoint->addresses()});
        // Blocks signals in the new thread: the main thread waits for them.
        sigset_t all, before;
        ::sigfillset(&all);
        ::pthread_sigmask(SIG_SETMASK, &all, &before);
        thread = std::thread([this] { run(); });
        ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    }

    void stop() {
        if (!thread.joinable()) return;
        io.stop();
        thread.join();
    }

    // RuntimeObserver
    void add_stats(server::ServerStats& stats) const override {
        for (const auto& [port, https] : services.https) stats.tls_ports[port] = https->status();
        stats.wanted_members_objection = wanted_members.objection();
        using enum http::Capacity::Use;
        stats.http_connections = ports.in_use(kConnection);
        stats.http_waiting_requests = ports.in_use(kWaitingRead) + ports.in_use(kWaitingLock);
    }
    void on_event(const core::Event& event, WallTime time) override {
        role_changes.on_event(event, time);
        slow_requests.on_event(event, time);
        if (!event.role || !thread.joinable()) return;
        asio::post(io, [this] {
            member_queries.update_members_soon();
            role_waiters.wake_all();
        });
    }
    void on_quorum(bool has_quorum) override {
        if (!thread.joinable()) return;
        asio::post(io, [this, has_quorum] {
            gate.set_quorum(has_quorum);
            role_waiters.wake_all();
        });
    }
    [[nodiscard]] int audit_pressure_percent() const override { return audit->pressure_percent(); }
    void on_audited(std::span<const core::Audited> records) override { audit->write(records); }
    void on_stages(const server::StageTimes& times) override { stages.add(times); }
    void on_members(const zab::Configuration& members) override {
        asio::post(io, [this, members] {
            follow_members(config, members);
            member_queries.update_members_soon();
            access.update_config(config);
        });
    }
    void on_message(wire::MemberMessage message) override { member_queries.receive(std::move(message)); }
    void on_hangup() override { audit->reopen(); }
    std::future<void> pause_http() override {
        const auto drained = std::make_shared<std::promise<void>>();
        auto future = drained->get_future();
        const auto report = [this, drained] {
            drained->set_value();
            queries.ask([](server::QueryContext&) {});  // the hot restart advances after each query
        };
        thread.joinable() ? asio::post(io, [this, report] { ports.pause(report); }) : report();
        return future;
    }
    void resume_http() override {
        asio::post(io, [this] { ports.resume(); });
    }

    // Members with timers and sockets are declared after the io_context, so they are destroyed before it. Coroutines
    // that are still suspended are destroyed with the io_context, not resumed.
    config::Config config;  // a reconfiguration updates its members and client port
    std::unique_ptr<AuditLog> audit;
    StageHistograms stages;
    asio::io_context io{1};
    std::optional<asio::executor_work_guard<asio::io_context::executor_type>> work{asio::make_work_guard(io)};
    server::Queries& queries;
    Ports ports;
    ReadGate gate{config, queries};
    CallerCredentials credentials;
    WaitList role_waiters;
    CallerSessions sessions;
    TimeSeriesFile history_file;
    SlowRequests slow_requests;
    DiskJobs disk_jobs;
    Sampler sampler;
    RoleChanges role_changes;
    MemberQueries member_queries;
    DiskFactsReader disks{config};
    Services services;
    WantedMembers wanted_members{services};
    Router router;
    Access access;
    Access team_access;
    Access provider_access;
    TokenFiles token_files{io, config.admin, [this] { credentials.set_file_tokens(file_tokens_of(config.admin)); }};
    const http::Server* endpoint = nullptr;
    std::vector<net::HandedPort> released;
    TokenListeners token_listeners;
    std::thread thread;
};

Admin::Admin(std::unique_ptr<Impl> impl) : impl_(std::move(impl)), addresses_(impl_->addresses()) {}

Admin::~Admin() { stop(); }

Result<std::unique_ptr<Admin>> Admin::open(const config::Config& config, server::Runtime& runtime,
                                           std::vector<net::HandedPort> inherited) {
    auto audit = ZABD_TRY(AuditLog::open(config));
    auto impl = std::make_unique<Impl>(with_local_token(config), runtime, std::move(audit));
    impl->token_files.read_now();
    impl->credentials.set_file_tokens(file_tokens_of(impl->config.admin));
    runtime.begin_with(impl->credentials.file_tokens());
    ZABD_TRY(impl->listen(std::move(inherited)));
    return std::unique_ptr<Admin>(new Admin(std::move(impl)));
}

server::RuntimeObserver& Admin::observer() { return *impl_; }
void Admin::start(std::uint16_t client_port) { impl_->start(client_port); }
void Admin::stop() { impl_->stop(); }
std::vector<net::HandedPort> Admin::release_ports() { return std::move(impl_->released); }

}  // namespace zabd::admin
