#include "config/derived_options.hpp"

#include "storage/log/format.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <string>

namespace zabd::config {
namespace {

constexpr std::size_t kPacketOverheadBytes = 4096;  // bytes of a packet besides its transaction or request

void join_ensemble(const Ensemble& ensemble, core::Options& options) {
    options.zab.self = ensemble.self;
    options.zab.standalone_enabled = false;
    options.zab.membership = ensemble.membership;
    options.zab.config_text = ensemble.config_text;
}

}  // namespace

core::Options core_options(const Config& config, WallTime start) {
    auto options = config.core;
    options.start = start;
    options.image_interval = Millis(50);
    options.log_overhead_bytes_max = storage::kRecordOverheadBytesMax;
    options.voters_min = config.standalone_enabled ? 2 : 1;
    options.audit = config.audit.enabled;
    options.prepare.acl_schemes.x509 = config.serves_tls() || config.auth_providers.contains("x509");
    options.prepare.acl_schemes.sasl = config.sasl.clients || config.auth_providers.contains("sasl");
    if (config.auth_providers.contains("ensemble")) options.authentication.ensemble_names = config.ensemble_names;
    options.authentication.sasl = config.sasl.clients.has_value();
    options.request_bytes_max = config.net.frame_bytes_max;
    options.prepare.txn_bytes_max = config.net.frame_bytes_max + config.txn_bytes_extra;
    options.packet_bytes_max = std::max(options.packet_bytes_max, options.prepare.txn_bytes_max + kPacketOverheadBytes);
    options.sessions.may_create_ephemerals =
        !config.ensemble || !config.local_sessions || config.local_sessions_upgrade;
    if (config.ensemble) join_ensemble(*config.ensemble, options);
    return options;
}

void share_memory(const MemoryBudget& budget, core::Options& options) {
    options.state_bytes_max = budget.state;
    options.watch_bytes_reserved = budget.watches;
    options.zab.window_bytes_max = budget.window;
    options.two_states_bytes_max = budget.state;
}

/// One CPU is for the core, and one for the log, the checkpoint and the kernel's network stack. Six threads bring in
/// about as much as the core can serve.
std::size_t io_threads(const Config& config, unsigned cpus) {
    return config.io_threads.value_or(std::clamp(cpus, 2U, 8U) - 2);
}

net::ServerOptions net_options(const Config& config) {
    auto options = config.net;
    options.waits_for_name = config.ensemble.has_value();
    return options;
}

namespace {

/// This directory is a layer below system/server_log.hpp.
void report_warning(const std::string& text) { spdlog::warn(text); }

}  // namespace

tls::EndpointOptions endpoint_options(const tls::Options& tls, std::uint32_t ticket_seconds) {
    return {.tls = tls, .ticket_lifetime = std::chrono::seconds(ticket_seconds), .on_warning = report_warning};
}

tls::EndpointOptions client_tls_options(const Config& config, const DescriptorBudget& budget, unsigned cpus) {
    constexpr int kNiceness = 5;  // connected clients have priority over a reconnect storm
    return {.tls = config.client_tls,
            .ticket_lifetime = std::chrono::seconds(config.tls_ticket_seconds),
            .threads = std::min((cpus + 1) / 2, budget.handshake_threads),
            .niceness = kNiceness,
            .on_warning = report_warning};
}

}  // namespace zabd::config
