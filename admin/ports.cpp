#include "admin/ports.hpp"

#include "base/host_port.hpp"
#include "base/text.hpp"
#include "config/budgets.hpp"
#include "config/derived_options.hpp"
#include "server/memory/memory_shell.hpp"
#include "server/system/process.hpp"
#include "server/system/server_log.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace zabd::admin {
namespace {

constexpr std::size_t kEndpointConnections = 256;  // without borrowing
constexpr std::size_t kMetricsConnections = 16;
constexpr std::size_t kConnectionBytes = 32 << 10;  // with a waiting request; twice that with TLS
constexpr std::size_t kSessionBytes = 128 << 10;

/// The process's memory account, measured as often as it asks for. A measurement costs as much as a request.
class FreeMemory {
public:
    explicit FreeMemory(config::MemoryLimit limit) : limit_(std::move(limit)) {}

    [[nodiscard]] std::uint64_t free_bytes() {
        measure_if_due();
        return free_bytes_;
    }
    [[nodiscard]] std::size_t request_bytes_max(std::size_t used) {
        used_by_requests_ = used;
        measure_if_due();
        return request_bytes_max_;
    }

private:
    void measure_if_due() {
        const auto now = std::chrono::steady_clock::now();
        if (now < due_) return;
        const auto account = server::measured_account(limit_);
        free_bytes_ = account.left().free_bytes;
        request_bytes_max_ = account.buffer_bytes_max(used_by_requests_);
        due_ = now + account.interval();
    }

    config::MemoryLimit limit_;
    std::chrono::steady_clock::time_point due_{};
    std::size_t used_by_requests_ = 0;
    std::uint64_t free_bytes_ = 0;
    std::size_t request_bytes_max_ = 0;
};

/// At least a quarter of the descriptors is for TLS handshakes, and for refusing excess connections with 503.
http::Capacity::Share share_of(std::size_t descriptors, std::size_t connections_max) {
    const auto connections = std::min(connections_max, descriptors - descriptors / 4);
    return {.connections = connections, .brief = descriptors - connections};
}

/// The one loan of the ports that serve the API. It grows only while as much memory is free as it may take itself. So
/// it ends at half of what was free.
struct ApiLoan {
    std::shared_ptr<net::SpareDescriptors> spare;
    FreeMemory memory;
    std::size_t descriptors = 0;
    std::size_t bytes = 0;
};

http::Options api_options(const config::Config& config, std::size_t descriptors, bool tls,
                          const std::shared_ptr<ApiLoan>& all) {
    const auto connection_bytes = kConnectionBytes * (tls ? 2 : 1);
    const auto bytes_of = [=](http::Capacity::Loan loan) {
        return loan.connections * connection_bytes + loan.sessions * kSessionBytes;
    };
    auto lender = [=, own = http::Capacity::Loan{}](http::Capacity::Loan loan, bool grows) mutable {
        const auto bytes = all->bytes - bytes_of(own) + bytes_of(loan);
        const auto wanted = all->descriptors - own.connections - own.sessions + loan.connections + loan.sessions;
        if ((grows && bytes > all->memory.free_bytes()) || !all->spare->try_borrow(wanted)) return false;
        own = loan;
        all->bytes = bytes;
        all->descriptors = wanted;
        return true;
    };
    const auto memory = std::make_shared<FreeMemory>(all->memory);
    http::Options options;
    options.capacity = std::make_shared<http::Capacity>(share_of(descriptors, kEndpointConnections), std::move(lender));
    options.memory_bytes_max = [memory](std::size_t used) { return memory->request_bytes_max(used); };
    options.body_bytes_max = SIZE_MAX;  // each route has its own limit
    options.idle_timeout = config.admin.idle_timeout;
    return options;
}

http::Options metrics_options(const config::Config& config) {
    const auto descriptors = config::descriptor_budget(config, server::descriptor_limit()).metrics_port;
    http::Options options;
    options.capacity = std::make_shared<http::Capacity>(share_of(descriptors, kMetricsConnections));
    options.body_bytes_max = 0;
    return options;
}

std::string port_name(const config::Listener& listener) {
    return listener.name() + " " + host_port_text(listener.address, listener.port);
}

}  // namespace

void log_failure(std::string_view why) { server::log_error("admin: a request failed: {}", printable(why)); }

Ports::Ports(boost::asio::io_context& io, const config::Config& config, std::shared_ptr<net::SpareDescriptors> spare,
             tls::IsRevoked is_revoked)
    : io_(io), config_(config), is_revoked_(std::move(is_revoked)), timer_(io) {
    const auto loan = std::make_shared<ApiLoan>(
        ApiLoan{std::move(spare), FreeMemory(config::memory_budget(config, server::memory_limit()).limit)});
    const auto descriptors = config::descriptor_budget(config, server::descriptor_limit());
    endpoint_options_ = api_options(config, descriptors.admin_port, config.admin.tls.has_value(), loan);
    endpoint_options_.plain_too = config.admin.plain_too;
    team_options_ = api_options(config, descriptors.team_port, true, loan);
}

Result<void> Ports::open(const Handlers& handlers, std::vector<net::HandedPort> inherited) {
    constexpr std::chrono::seconds kInheritedPauseMax{
        2};  // if the server takes longer to join, health checks must say so
    std::vector<config::Listener> wanted;
    for (const auto kind : {Kind::kAdmin, Kind::kTeams, Kind::kSecureMetrics, Kind::kMetrics})
        if (auto listener = listener_to_open(config_, kind)) wanted.push_back(std::move(*listener));
    // Close the others first: a new port may need their numbers.
    std::erase_if(inherited, [&](const auto& port) { return std::ranges::count(wanted, port.name, port_name) == 0; });
    if (!inherited.empty()) timer_.start(kInheritedPauseMax, [this] { resume(); });
    for (const auto& listener : wanted) {
        const auto opened = open_one(listener, handlers, inherited);
        if (opened) continue;
        const auto& error = opened.error();
        if (listener.kind != Kind::kAdmin || listener.required || error.code == ErrorKind::kBadConfig)
            return failure(error.code, std::string(listener.prefix) + error.where);
        server::log_warning("admin: {}; continuing without the admin endpoint: set admin.serverPort to a free port",
                            error.where);
    }
    return {};
}

Result<void> Ports::open_one(const config::Listener& listener, const Handlers& handlers,
                             std::vector<net::HandedPort>& inherited) {
    const bool is_endpoint = listener.kind == Kind::kAdmin;
    const bool for_teams = listener.kind == Kind::kTeams;
    const auto& handler = is_endpoint ? handlers.endpoint : for_teams ? handlers.teams : handlers.metrics;
    auto options = is_endpoint ? endpoint_options_ : for_teams ? team_options_ : metrics_options(config_);
    if (listener.tls) {
        options.tls = config::endpoint_options(*listener.tls, config_.tls_ticket_seconds);
        options.tls->own_is_revoked = is_revoked_;
        if (!is_endpoint && !for_teams) options.tls->peer_is_revoked = is_revoked_;  // those check each request
    }
    options.on_failure = log_failure;
    Port port{port_name(listener), std::make_unique<http::Server>(io_, std::move(options), handler)};
    const auto same = std::ranges::find(inherited, port.name, &net::HandedPort::name);
    ZABD_TRY(same == inherited.end() ? port.server->listen(listener.address, listener.port)
                                     : port.server->inherit(std::move(*same)));
    ports_.emplace(listener.kind, std::move(port));
    return {};
}

const http::Server* Ports::find(Kind kind) const {
    const auto found = ports_.find(kind);
    return found == ports_.end() ? nullptr : found->second.server.get();
}

void Ports::pause(const std::function<void()>& drained) {
    timer_.stop();
    bool all = true;
    for (auto& [kind, port] : ports_) {
        port.server->pause();
        all &= port.server->drain();
    }
    if (all) return drained();
    timer_.start(std::chrono::milliseconds(5), [this, drained] { pause(drained); });
}

void Ports::resume() {
    timer_.stop();
    for (auto& [kind, port] : ports_) port.server->resume();
}

std::vector<net::HandedPort> Ports::stop() {
    timer_.stop();
    std::vector<net::HandedPort> handed;
    for (auto& [kind, port] : ports_) {
        auto released = port.server->stop();
        released.name = port.name;
        if (!released.listening.empty()) handed.push_back(std::move(released));
    }
    return handed;
}

}  // namespace zabd::admin
