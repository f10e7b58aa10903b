#include "server/config/derived_options.hpp"

#include "storage/log/format.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <string>

namespace zabd::server {
namespace {

constexpr std::size_t kPacketOverheadBytes = 4096;  // bytes of a packet besides its transaction or request

void join_ensemble(const Ensemble& ensemble, core::Options& options) {
    options.zab.self = ensemble.self;
    options.zab.standalone_enabled = false;
    options.zab.membership = ensemble.membership;
    options.zab.config_text = ensemble.config_text;
    options.zab.init_limit = ensemble.init_limit;
    options.zab.sync_limit = ensemble.sync_limit;
}

}  // namespace

core::Options core_options(const Config& config, WallTime start) {
    core::Options options;
    options.zab.tick = config.tick;
    options.sessions.timeout_min = config.session_timeout_min;
    options.sessions.timeout_max = config.session_timeout_max;
    options.start = start;
    options.image_interval = Millis(50);
    options.outstanding_max = config.outstanding_max;
    options.event_history_bytes_max = config.event_history_bytes_max;
    options.log_overhead_bytes_max = storage::kRecordOverheadBytesMax;
    options.zab.reconfig_enabled = config.reconfig_enabled;
    options.voters_min = config.standalone_enabled ? 2 : 1;
    options.zab.priority = static_cast<std::uint8_t>(config.leader_priority);
    options.authentication.super_digest = config.super_digest;
    options.authentication.super_certificate = config.super_certificate;
    options.prepare.acl_schemes.x509 = config.serves_tls() || config.auth_providers.contains("x509");
    options.prepare.acl_schemes.sasl = config.sasl.clients || config.auth_providers.contains("sasl");
    if (config.auth_providers.contains("ensemble")) options.authentication.ensemble_names = config.ensemble_names;
    options.authentication.sasl = config.sasl.clients.has_value();
    options.authentication.sasl_may_fail = config.sasl.may_fail;
    options.authentication.super_users = config.sasl.super_users;
    options.authentication.failed_logins_max = config.failed_logins_max;
    options.authentication.digest_algorithm = config.digest_algorithm;
    options.authentication.digest_enabled = config.digest_enabled;
    options.authentication.enforced_schemes = config.enforced_schemes;
    options.reaper.interval = config.container_check_interval;
    options.reaper.per_minute_max = config.containers_per_minute_max;
    options.reaper.ttl_nodes_wait_for_interval = config.container_check_interval_given;
    options.reaper.ttl_nodes_are_paced = config.containers_per_minute_given;
    options.reaper.never_used_max = config.container_never_used_max;
    options.prepare.extended_types = config.ttl_nodes;
    options.prepare.enforce_quota = config.enforce_quota;
    options.prepare.check_acls = !config.skip_acl;
    options.prepare.txn_bytes_max = config.frame_bytes_max + config.txn_bytes_extra;
    options.zab.may_form_ensemble = config.may_form_ensemble;
    options.zab.silence = config.silence;
    options.hold_max = config.hold_max;
    options.holds_half_timeout = config.holds_half_timeout;
    options.packet_bytes_max = std::max(options.packet_bytes_max, options.prepare.txn_bytes_max + kPacketOverheadBytes);
    options.zab.serves_read_only = config.read_only_enabled;
    options.sessions.zookeeper_passwords = config.zookeeper_passwords;
    options.zab.zookeeper = {.create2_in_multi = config.zookeeper_create2,
                             .request_bytes_max = config.zookeeper_frame_bytes_max,
                             .txn_bytes_max = config.zookeeper_frame_bytes_max + config.zookeeper_txn_bytes_extra};
    options.zab.multi_address = config.multi_address;
    options.sessions.may_create_ephemerals =
        !config.ensemble || !config.local_sessions || config.local_sessions_upgrade;
    options.linearizable_reads = config.linearizable_reads;
    options.audit = config.audit.enabled;
    options.slow_request = config.slow_request;
    options.zab.counter_max = config.epoch_counter_max;
    options.limit_rules = config.limit_rules;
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
    net::ServerOptions options;
    options.frame_bytes_max = config.frame_bytes_max;
    options.connections_per_address_max = config.connections_per_address_max;
    options.connections_max = config.connections_max;
    options.first_frame_timeout = config.first_frame_timeout;
    options.backlog = config.client_backlog;
    options.keep_alive = config.keep_alive;
    options.io_uring = config.io_uring;
    options.io_batch_min = config.io_batch_min;
    options.waits_for_name = config.ensemble.has_value();
    options.tls_on_plain_port = config.client_port_unified;
    return options;
}

namespace {

/// This directory is a layer below monitor/server_log.hpp.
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

}  // namespace zabd::server
