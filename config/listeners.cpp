#include "config/listeners.hpp"

#include "base/host_port.hpp"
#include "base/text.hpp"
#include "net/dns/lookup.hpp"
#include "net/listener.hpp"
#include "net/listening_sockets.hpp"
#include "net/tls/endpoint.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

namespace zabd::config {
namespace {

void describe_access(const Config& config, Listener& listener) {
    const auto set = [&](bool speaks_tls, const tls::Options& options, bool plain_too, bool needs_login) {
        if (speaks_tls) listener.tls = options;
        listener.plain = !speaks_tls || plain_too;
        if (!listener.plain && options.client_certificate == tls::ClientCertificate::kNeed) {
            listener.readers = "certificate required";
        } else if (needs_login) {
            listener.readers = "authentication required";
        }
    };
    const auto& admin = config.admin;
    switch (listener.kind) {
        using enum Listener::Kind;
        case kElection:
        case kQuorum:
        case kObservers:
            listener.waits_for_name = true;
            return set(config.has_quorum_tls(), config.quorum_tls, config.quorum_port_unified,
                       config.sasl.members_must_authenticate);
        case kSecureClient:
        case kClient:
            listener.waits_for_name = config.ensemble.has_value();
            return set(listener.kind == kSecureClient || config.net.tls_on_plain_port, config.client_tls,
                       listener.kind == kClient, !config.core.authentication.enforced_schemes.empty());
        case kAdmin:
            listener.prefix = "admin: ";
            return set(admin.tls.has_value(), admin.tls.value_or(tls::Options{}), admin.plain_too,
                       admin.metrics_need_credentials() && admin.anonymous_readers.empty());
        case kTeams: {
            listener.prefix = "admin: ";
            auto tls = config.client_tls;
            if (tls.client_certificate == tls::ClientCertificate::kNone)
                tls.client_certificate = tls::ClientCertificate::kWant;
            return set(true, tls, false, false);
        }
        case kSecureMetrics:
        case kMetrics:
            listener.prefix = "metricsProvider: ";
            return set(listener.kind == kSecureMetrics, config.metrics.tls, false, false);
    }
}

bool is_imposed(const Config& config, std::uint16_t port) {
    if (!config.ensemble) return false;
    if (!config.is_from_reconfig(wire::version_in(config.ensemble->config_text)) && !former_election_port(config))
        return false;
    core::Listeners named;
    named.follow(config.ensemble->own());
    return std::ranges::count(named.all(), port, &core::Listener::port) != 0;
}

Result<void> add_tls_problems(const Config& config, const Listener& listener, std::vector<PortProblem>& problems) {
    using enum Listener::Kind;
    if (!listener.tls || listener.kind == kElection || listener.kind == kObservers) return {};  // as the quorum port
    const auto found =
        tls::self_test(*listener.tls, listener.kind == kQuorum ? quorum_purpose(config) : tls::Purpose());
    if (!found) return failure(found.error().code, std::string(listener.prefix) + found.error().where);
    for (const auto& flaw : *found) {
        auto id = fmt::format("{} TLS {}", listener.name(), static_cast<int>(flaw.kind));
        const bool isolates = listener.kind == kQuorum && config.ssl_quorum && flaw.is_certain();
        if (std::ranges::count(problems, id, &PortProblem::id) == 0)
            problems.push_back({std::move(id), listener.name() + ": " + flaw.text, isolates});
    }
    return {};
}

/// As at a start, a port with several addresses needs one of them.
Result<void> check_binding(Listener::Kind kind, const std::vector<core::Listener>& before,
                           const std::vector<core::Listener>& after) {
    Result<void> outcome;
    for (const auto& listener : after) {
        if (listener.kind != kind) continue;
        if (std::ranges::count(before, listener) != 0) return {};
        const auto possible = net::check_listening(listener.address, listener.port);
        if (possible.error.empty() || (possible.in_use && net::this_process_listens_on(listener.port))) return {};
        outcome = failure(ErrorKind::kIo, listener.name() + ": " + possible.error);
    }
    return outcome;
}

}  // namespace

core::Listeners listening_addresses(const Config& config) {
    using enum Listener::Kind;
    const auto& lines = config.peer_lines();
    core::Listeners table{.client = {kClient, config.client_address, config.client_port, config.has_plain_port},
                          .secure_client = {kSecureClient, config.secure_address, config.secure_port.value_or(0),
                                            config.secure_port.has_value()},
                          .observer_port = config.observer_master_port,
                          .members_on_all_addresses = lines && lines->listen_on_all_ips,
                          .stays_standalone = config.stays_standalone(),
                          .takes_learners = config.ensemble.has_value(),
                          .has_client_tls = config.serves_tls()};
    if (lines) table.line = lines->own();
    if (const auto& admin = config.admin; admin.enabled)
        table.http.push_back(
            {.kind = kAdmin, .address = admin.address, .port = admin.port, .required = admin.port_given});
    if (config.admin.enabled && config.admin.team_port)
        table.http.push_back({kTeams, config.secure_address, *config.admin.team_port});
    const auto& metrics = config.metrics;
    if (metrics.enabled && metrics.https_port)
        table.http.push_back({kSecureMetrics, metrics.address, *metrics.https_port});
    if (metrics.enabled && metrics.plain) table.http.push_back({kMetrics, metrics.address, metrics.port});
    return table;
}

std::vector<Listener> listeners_of(const Config& config) {
    const auto table = listening_addresses(config);
    std::vector<Listener> listeners;
    for (const auto& address : table.all()) {
        Listener listener{address};
        describe_access(config, listener);
        listener.imposed = is_imposed(config, address.port);
        listener.why_closed = table.why_closed(address);
        listeners.push_back(std::move(listener));
    }
    return listeners;
}

std::optional<Listener> listener_to_open(const Config& config, Listener::Kind kind) {
    for (auto& listener : listeners_of(config))
        if (listener.kind == kind && listener.why_closed.empty()) return std::move(listener);
    return std::nullopt;
}

std::optional<Listener> main_client_listener(const Config& config) {
    if (auto plain = listener_to_open(config, Listener::Kind::kClient)) return plain;
    return listener_to_open(config, Listener::Kind::kSecureClient);
}

tls::Purpose quorum_purpose(const Config& config) {
    tls::Purpose purpose{.between_members = true};
    for (const auto& address : config.ensemble->own().addresses()) purpose.hosts.push_back(address.host);
    return purpose;
}

std::string listeners_text(const Config& config) {
    std::string text;
    for (const auto& one : listeners_of(config)) {
        const auto* speaks = !one.tls ? "plain" : one.plain ? "TLS or plain" : "TLS";
        text += fmt::format("{:<26} {:<22} {:<13} {}\n", one.name(), printable(host_port_text(one.address, one.port)),
                            speaks, one.why_closed.empty() ? one.readers : "closed");
    }
    return text;
}

Result<std::vector<PortProblem>> check_listeners(const Config& config) {
    auto problems = config.closed_ports;
    for (const auto& listener : listeners_of(config)) {
        if (listener.why_closed.empty()) {
            ZABD_TRY(add_tls_problems(config, listener, problems));
        } else if (listener.required && !listener.imposed) {
            return failure(ErrorKind::kBadConfig, listener.why_closed);
        } else {
            problems.push_back({listener.name(), "a port stays closed: " + listener.why_closed});
        }
    }
    if (config.client_tls_ready == true)  // a start opens these stores even without a secure port
        ZABD_TRY(tls::check(config.client_tls));
    return problems;
}

Result<void> check_move(const Config& running, const Config& next) {
    const auto before = listening_addresses(running).all(), after = listening_addresses(next).all();
    const auto known = check_listeners(running).value_or(std::vector<PortProblem>());
    const auto problems = ZABD_TRY(check_listeners(next));
    for (const auto& problem : problems)
        if (std::ranges::count(known, problem.text, &PortProblem::text) == 0)
            return failure(ErrorKind::kBadConfig, problem.text);
    for (const auto& listener : after) ZABD_TRY(check_binding(listener.kind, before, after));
    return {};
}

std::multiset<std::string> listening_names(const Config& config) {
    std::multiset<std::string> hosts;
    for (const auto& listener : listening_addresses(config).all())
        if (is_host_name(listener.address)) hosts.insert(listener.address);
    return hosts;
}

std::set<std::string> all_host_names(const Config& config) {
    std::set<std::string> hosts;
    hosts.merge(listening_names(config));
    if (!config.ensemble) return hosts;
    for (const auto& [id, server] : config.ensemble->servers) {
        for (const auto& address : server.addresses()) hosts.insert(address.host);
        if (server.client) hosts.insert(server.client->host);
        if (server.secure_client) hosts.insert(server.secure_client->host);
    }
    std::erase_if(hosts, std::not_fn(is_host_name));
    return hosts;
}

std::vector<std::string> loopback_name_warnings(const Config& config) {
    std::vector<std::string> warnings;
    const auto names = listening_names(config);
    for (const auto& name : std::set(names.begin(), names.end())) {
        if (lowered(name).contains("localhost")) continue;
        const auto addresses = dns::last_good_answer(name);
        if (addresses.empty() || !std::ranges::all_of(addresses, &boost::asio::ip::address::is_loopback)) continue;
        const bool for_members = config.ensemble && !config.ensemble->listen_on_all_ips;
        warnings.push_back(fmt::format(
            "the name {} resolves to the loopback address {}, so other machines cannot connect to its ports. "
            "Correct its line in /etc/hosts and restart{}",
            printable(name), addresses.front().to_string(),
            for_members ? ". For the members' ports, quorumListenOnAllIPs=true also works" : ""));
    }
    return warnings;
}

void follow_members(Config& config, const zab::Configuration& members) {
    const auto before = wire::readable_server_lines(config.ensemble->config_text);
    const bool changes_line = before.version != Zxid{} && before.version < members.version() &&
                              before.servers.contains(config.ensemble->self);
    const bool stays_closed = config.serves_only_tls() && (!changes_line || withholds_plain_port(config));
    config.set_members(members);
    if (stays_closed) close_plain_port(config);
}

void close_plain_port(Config& config) {
    config.has_plain_port = false;
    config.client_port = 0;
}

bool withholds_plain_port(const Config& config) {
    return config.ensemble && config.serves_only_tls() && config.ensemble->own().client.value_or(Endpoint{}).port != 0;
}

bool exposes_plain_port(const Config& config) { return config.has_plain_port && !is_loopback(config.client_address); }

std::optional<Endpoint> former_election_port(const Config& config) {
    if (!config.ensemble) return std::nullopt;
    const auto& former = config.ensemble->own_former;
    if (former.host.empty() || former.host == config.ensemble->own().host) return std::nullopt;
    return Endpoint{former.host, former.election_port};
}

}  // namespace zabd::config
