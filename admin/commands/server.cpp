// Commands about the server, its ensemble and its storage.
#include "admin/ask.hpp"
#include "admin/commands/commands.hpp"
#include "admin/reply.hpp"
#include "server/monitor/metric_table.hpp"
#include "server/system/process.hpp"

#include <fmt/format.h>

#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;

bool answering(const core::Status& status) { return status.serving || status.state == core::ServerState::kReadOnly; }

CommandResult not_serving() { return command_error("This ZooKeeper instance is not currently serving requests"); }

/// The address for clients of a server; "" if the configuration does not have it.
std::string client_address(const config::Config& config, ServerId id) {
    if (config.ensemble && id == config.ensemble->self)
        return host_and_port(config.client_address.empty() ? "0.0.0.0" : config.client_address, config.client_port);
    const auto& client = config.ensemble->servers.at(id).client;
    return client ? host_and_port(client->host, client->port) : std::string();
}

CommandJson monitor_json(const core::Status& status, const server::ServerStats& stats) {
    CommandJson fields;
    for (const auto& metric : server::metrics_of(status, stats).flat())
        std::visit([&](const auto& value) { fields[metric.name] = value; }, metric.value);
    return fields;
}

CommandJson sizes(const CommandJson& monitor, std::string_view of) {
    CommandJson fields;
    for (const auto* which : {"last", "min", "max"})
        fields[fmt::format("{}_buffer_size", which)] = monitor.at(fmt::format("{}_{}_size", which, of));
    return fields;
}

CommandJson address_list(const std::vector<wire::Endpoint>& endpoints) {
    auto list = CommandJson::array();
    for (const auto& [host, port] : endpoints) list.push_back(host_and_port(host, port));
    return list;
}

/// ZooKeeper's format for a port that may have several addresses.
CommandJson addresses(const std::vector<wire::Endpoint>& endpoints) {
    CommandJson fields;
    fields["empty"] = false;
    fields["all_addresses"] = address_list(endpoints);
    fields["one"] = host_and_port(endpoints.front().host, endpoints.front().port);
    for (const auto& [host, port] : endpoints) {
        fields["wildcard_addresses"].push_back(host_and_port("0.0.0.0", port));
        fields["all_ports"].push_back(port);
        fields["all_host_strings"].push_back(host);
    }
    return fields;
}

asio::awaitable<CommandResult> reset(Services& services, bool connections_only) {
    auto query = [connections_only](server::CommandContext& context) {
        context.reset_statistics(connections_only);
        return true;
    };
    co_await ask(services.queries, std::move(query));
    co_return CommandResult{};
}

}  // namespace

std::string host_and_port(const std::string& host, std::uint16_t port) {
    return host.find(':') == std::string::npos ? fmt::format("{}:{}", host, port) : fmt::format("[{}]:{}", host, port);
}

CommandJson server_stats_json(const core::Status& status, const server::ServerStats& stats) {
    const auto monitor = monitor_json(status, stats);
    const auto replies = sizes(monitor, "client_response");
    CommandJson server_stats;
    for (const auto* name : {"packets_sent", "packets_received", "server_state", "outstanding_requests", "avg_latency",
                             "max_latency", "min_latency", "uptime", "auth_failed_count"})
        server_stats[name] = monitor.at(name);
    server_stats["fsync_threshold_exceed_count"] = monitor.at("zabd_log_slow_syncs");
    server_stats["data_dir_size"] = monitor.at("zabd_checkpoint_bytes");
    server_stats["log_dir_size"] = monitor.at("zabd_log_bytes");
    server_stats["num_alive_client_connections"] = monitor.at("num_alive_connections");
    server_stats["non_mtlsremote_conn_count"] = monitor.at("non_mtls_remote_conn_count");
    server_stats["non_mtlslocal_conn_count"] = monitor.at("non_mtls_local_conn_count");
    server_stats["client_response_stats"] = replies;
    server_stats["provider_null"] = !answering(status);
    server_stats["last_processed_zxid"] = status.zxid_applied.value;

    CommandJson fields;
    fields["version"] = monitor.at("version");
    fields["read_only"] = status.state == core::ServerState::kReadOnly;
    fields["server_stats"] = std::move(server_stats);
    fields["client_response"] = replies;
    if (status.state == core::ServerState::kLeading) fields["proposal_stats"] = sizes(monitor, "proposal");
    fields["node_count"] = monitor.at("znode_count");
    return fields;
}

CommandAnswer monitor_command(Services& services) {
    const auto state = co_await state_of(services.queries);
    CommandResult result;
    result.fields = monitor_json(state.status, state.stats);
    co_return result;
}

CommandAnswer server_stats_command(Services& services) {
    const auto state = co_await state_of(services.queries);
    if (!answering(state.status)) co_return not_serving();
    co_return CommandResult{.fields = server_stats_json(state.status, state.stats)};
}

CommandAnswer dirs_command(Services& services) {
    const auto state = co_await state_of(services.queries);
    CommandResult result;
    result.fields["datadir_size"] = state.stats.checkpoint.size_bytes;
    result.fields["logdir_size"] = state.stats.log.size_bytes;
    co_return result;
}

CommandAnswer hash_command(Services& services) {
    constexpr int kDigestVersion = 2;
    auto query = [](server::QueryContext& context) { return context.core().inspect().digests(); };
    const auto samples = co_await ask(services.queries, std::move(query));
    auto digests = CommandJson::array();
    for (const auto& sample : samples) {
        CommandJson digest;
        digest["zxid"] = sample.zxid.value;
        digest["digest"] = static_cast<std::int64_t>(sample.digest);
        digest["digest_version"] = kDigestVersion;
        digests.push_back(std::move(digest));
    }
    CommandResult result;
    result.fields["digests"] = std::move(digests);
    co_return result;
}

CommandAnswer is_read_only_command(Services& services) {
    const auto state = co_await state_of(services.queries);
    if (!answering(state.status)) co_return not_serving();
    CommandResult result;
    result.fields["read_only"] = state.status.state == core::ServerState::kReadOnly;
    co_return result;
}

/// The zxid has ZooKeeper's format: hexadecimal without 0x, all ones if there is no snapshot.
CommandAnswer last_snapshot_command(Services& services) {
    const auto state = co_await state_of(services.queries);
    const bool exists = state.stats.checkpoint_at != 0;
    const auto zxid = exists ? state.stats.zxid_checkpointed : kZxidUnknown;
    CommandResult result;
    result.fields["zxid"] = fmt::format("{:x}", zxid.value);
    result.fields["timestamp"] = exists ? state.stats.checkpoint_at / 1000 : -1;
    co_return result;
}

CommandAnswer leader_command(Services& services) {
    if (!services.config.ensemble) co_return command_error("server is not initialized");
    const auto state = co_await state_of(services.queries);
    if (!answering(state.status)) co_return not_serving();
    const auto leader = state.status.leader;
    const auto& servers = services.config.ensemble->servers;
    const auto found = leader ? servers.find(*leader) : servers.end();
    CommandResult result;
    result.fields["is_leader"] = state.status.state == core::ServerState::kLeading;
    result.fields["leader_id"] = leader ? static_cast<int>(*leader) : -1;
    result.fields["leader_ip"] = found != servers.end() ? found->second.host : "";
    co_return result;
}

CommandAnswer observers_command(Services& services) {
    auto query = [](server::QueryContext& context) { return context.core().inspect().learners(); };
    const auto learners = co_await ask(services.queries, std::move(query));
    auto observers = CommandJson::array();
    for (const auto& learner : learners) {
        if (!learner.observes || !learner.up_to_date) continue;
        CommandJson observer;
        observer["sid"] = static_cast<int>(learner.server);
        observer["last_zxid"] = learner.acked.value;
        observers.push_back(std::move(observer));
    }
    CommandResult result;
    result.fields["synced_observers"] = observers.size();
    result.fields["observers"] = std::move(observers);
    co_return result;
}

CommandAnswer voting_view_command(Services& services) {
    auto view = CommandJson::object();
    if (services.config.ensemble) {
        for (const auto& [id, server] : services.config.ensemble->servers) {
            if (server.observer) continue;
            CommandJson fields;
            fields["server_addresses"] = address_list(server.quorum_endpoints());
            fields["election_addresses"] = address_list(server.election_endpoints());
            fields["client_address"] = client_address(services.config, id);
            fields["learner_type"] = "participant";
            view[std::to_string(static_cast<int>(id))] = std::move(fields);
        }
    }
    CommandResult result;
    result.fields["current_config"] = std::move(view);
    co_return result;
}

CommandAnswer zab_state_command(Services& services) {
    CommandResult result;
    auto& fields = result.fields;
    if (!services.config.ensemble) {
        fields["voting"] = false;
        fields["zabstate"] = "";
        co_return result;
    }
    const auto state = co_await state_of(services.queries);
    const auto& ensemble = *services.config.ensemble;
    const auto& own = ensemble.own();
    fields["myid"] = static_cast<int>(ensemble.self);
    fields["is_leader"] = state.status.state == core::ServerState::kLeading;
    fields["quorum_address"] = addresses(own.quorum_endpoints());
    fields["election_address"] = addresses(own.election_endpoints());
    fields["client_address"] = client_address(services.config, ensemble.self);
    fields["voting"] = ensemble.membership.votes(ensemble.self);
    fields["last_zxid"] = hex(state.status.zxid_applied);
    fields["zab_epoch"] = state.status.zxid_applied.epoch();
    fields["zab_counter"] = state.status.zxid_applied.counter();
    fields["zabstate"] = state.status.serving ? "broadcast" : "election";
    co_return result;
}

CommandAnswer stat_reset_command(Services& services) { return reset(services, false); }
CommandAnswer connection_stat_reset_command(Services& services) { return reset(services, true); }

}  // namespace zabd::admin
