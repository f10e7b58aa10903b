// Names     ZooKeeper's (PrometheusMetricsProvider) for metrics of the same meaning; the conventional process_... for
//           those of the process; zabd_... in base units for all others.
// Types     ZooKeeper's: a value that srst resets is a gauge there, even if it counts.
#include "admin/figures/metrics.hpp"

#include "admin/ask.hpp"
#include "admin/audit/audit_log.hpp"
#include "admin/figures/stages.hpp"
#include "admin/server_reading.hpp"
#include "server/monitor/monitor.hpp"
#include "server/process.hpp"
#include "server/version.hpp"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>
#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using prometheus::MetricFamily;
using prometheus::MetricType;

constexpr double kMicrosPerSecond = 1e6;
constexpr double kMillisPerSecond = 1e3;

/// The values of mntr that are also metrics.
struct Known {
    std::string_view name;
    MetricType type;
    std::string_view help;
};
constexpr std::array kKnown{
    Known{"avg_latency", MetricType::Gauge, "Average time to answer a request, in ms"},
    Known{"max_latency", MetricType::Gauge, "Longest time to answer a request, in ms"},
    Known{"min_latency", MetricType::Gauge, "Shortest time to answer a request, in ms"},
    Known{"packets_received", MetricType::Gauge, "Packets received from clients since start or reset"},
    Known{"packets_sent", MetricType::Gauge, "Packets sent to clients since start or reset"},
    Known{"num_alive_connections", MetricType::Gauge, "Connections of clients"},
    Known{"outstanding_requests", MetricType::Gauge, "Requests received and not yet answered"},
    Known{"uptime", MetricType::Gauge, "Time since the server began to serve, in ms"},
    Known{"znode_count", MetricType::Gauge, "Number of znodes, counted as in ZooKeeper"},
    Known{"watch_count", MetricType::Gauge, "Watches set by this server's clients"},
    Known{"ephemerals_count", MetricType::Gauge, "Ephemeral nodes"},
    Known{"approximate_data_size", MetricType::Gauge, "Size of all paths and data, in bytes"},
    Known{"global_sessions", MetricType::Gauge, "Sessions of the ensemble"},
    Known{"local_sessions", MetricType::Gauge, "Local sessions, always 0"},
    Known{"open_file_descriptor_count", MetricType::Gauge, "Open file descriptors"},
    Known{"max_file_descriptor_count", MetricType::Gauge, "Limit of open file descriptors"},
    Known{"connection_drop_probability", MetricType::Gauge, "Probability that a new connection is dropped"},
    Known{"last_client_response_size", MetricType::Gauge, "Bytes of the last reply, -1 before the first"},
    Known{"max_client_response_size", MetricType::Gauge, "Bytes of the longest reply, -1 before the first"},
    Known{"min_client_response_size", MetricType::Gauge, "Bytes of the shortest reply, -1 before the first"},
    Known{"outstanding_tls_handshake", MetricType::Gauge, "TLS handshakes in progress with clients"},
    Known{"auth_failed_count", MetricType::Gauge, "Failed authentication attempts"},
    Known{"non_mtls_remote_conn_count", MetricType::Gauge, "Connections counted by ZooKeeper's port unification"},
    Known{"non_mtls_local_conn_count", MetricType::Gauge, "Connections counted by ZooKeeper's port unification"},
    Known{"stale_sessions_expired", MetricType::Counter, "Sessions that expired"},
    Known{"connection_rejected", MetricType::Counter, "Connections refused because of a limit"},
    Known{"digest_mismatches_count", MetricType::Counter,
          "Transactions after which the digest of the tree did not match the expected one"},
    Known{"looking_count", MetricType::Counter, "Times that the server entered the state LOOKING"},
    Known{"diff_count", MetricType::Counter, "Leader: learners synchronised with a DIFF from the log"},
    Known{"snap_count", MetricType::Counter, "Leader: learners synchronised with a snapshot"},
    Known{"proposal_count", MetricType::Counter, "Leader: transactions proposed"},
    Known{"commit_count", MetricType::Counter, "Leader: transactions committed"},
    Known{"learner_proposal_received_count", MetricType::Counter, "Follower: proposals received"},
    Known{"learner_commit_received_count", MetricType::Counter, "Learner: commits received"},
    Known{"revalidate_count", MetricType::Counter, "Leader: session revalidations requested by learners"},
    Known{"connection_request_count", MetricType::Counter, "Connections that requested a session"},
    Known{"connection_revalidate_count", MetricType::Counter, "Connections that resumed a session"},
    Known{"connection_drop_count", MetricType::Counter, "Connections that ended while their session was open"},
    Known{"sessionless_connections_expired", MetricType::Counter,
          "Connections closed because they requested no session in time"},
    Known{"bytes_received_count", MetricType::Counter, "Bytes received from clients"},
    Known{"response_bytes", MetricType::Counter, "Bytes of replies to clients"},
    Known{"watch_bytes", MetricType::Counter, "Bytes of watch events to clients"},
    Known{"quorum_size", MetricType::Gauge, "Voters of the ensemble"},
    Known{"learners", MetricType::Gauge, "Leader: followers and observers in sync"},
    Known{"synced_followers", MetricType::Gauge, "Leader: followers in sync"},
    Known{"synced_non_voting_followers", MetricType::Gauge, "Leader: followers in sync that do not vote"},
    Known{"synced_observers", MetricType::Gauge, "Leader: observers in sync"},
    Known{"pending_syncs", MetricType::Gauge, "Leader: sync requests not answered yet"},
    Known{"leader_uptime", MetricType::Gauge, "Leader: time since the server became leader, in ms"},
    Known{"last_proposal_size", MetricType::Gauge, "Bytes of the last proposal, -1 before the first"},
    Known{"max_proposal_size", MetricType::Gauge, "Bytes of the longest proposal, -1 before the first"},
    Known{"min_proposal_size", MetricType::Gauge, "Bytes of the shortest proposal, -1 before the first"},
};

/// Collects metric families.
class Families {
public:
    void gauge(std::string_view name, std::string_view help, double value) {
        family(name, help, MetricType::Gauge).metric.emplace_back().gauge.value = value;
    }
    void counter(std::string_view name, std::string_view help, double value) {
        family(name, help, MetricType::Counter).metric.emplace_back().counter.value = value;
    }
    void summary(std::string_view name, std::string_view help, std::uint64_t count, double sum) {
        auto& metric = family(name, help, MetricType::Summary).metric.emplace_back();
        metric.summary.sample_count = count;
        metric.summary.sample_sum = sum;
    }
    MetricFamily& family(std::string_view name, std::string_view help, MetricType type) {
        families_.push_back({std::string(name), std::string(help), type, {}});
        return families_.back();
    }
    [[nodiscard]] std::string text() const { return prometheus::TextSerializer().Serialize(families_); }

private:
    std::vector<MetricFamily> families_;
};

double as_double(const server::Figure& figure) {
    if (const auto* one = std::get_if<double>(&figure.value)) return *one;
    if (const auto* one = std::get_if<std::int64_t>(&figure.value)) return static_cast<double>(*one);
    if (const auto* one = std::get_if<std::uint64_t>(&figure.value)) return static_cast<double>(*one);
    return 0;
}

void add_zookeeper(Families& out, const Services& services, const ServerReading& state) {
    const auto& ensemble = services.config.ensemble;
    const auto voters = ensemble ? ensemble->membership.voters().size() : 1;
    for (const auto& figure : server::monitor_figures(state.status, state.figures, voters)) {
        const auto known = std::ranges::find(kKnown, figure.name, &Known::name);
        if (known == kKnown.end()) continue;
        const auto value = as_double(figure);
        known->type == MetricType::Counter ? out.counter(known->name, known->help, value)
                                           : out.gauge(known->name, known->help, value);
    }
    const auto& figures = state.figures;
    out.summary("fsynctime", "Duration of an fsync of the log, in ms", figures.syncs,
                static_cast<double>(figures.sync_us_sum) / kMillisPerSecond);
    for (const auto& [name, values, help] : server::monitor_summaries(state.status, figures))
        out.summary(name, help, values.count, static_cast<double>(values.sum));
}

void add_server(Families& out, const core::Status& status) {
    using enum core::ServerState;
    auto& states =
        out.family("zabd_server_state", "1 for the current state of the server, 0 for the others", MetricType::Gauge);
    for (const auto state : {kStandalone, kLooking, kLeading, kFollowing, kObserving, kReadOnly}) {
        auto& metric = states.metric.emplace_back();
        metric.label.push_back({"state", std::string(server::state_name(state))});
        metric.gauge.value = state == status.state ? 1 : 0;
    }
    auto& info = out.family("zabd_info", "Always 1; the labels contain the version", MetricType::Gauge);
    auto& metric = info.metric.emplace_back();
    metric.label.push_back({"version", std::string(server::zabd_version())});
    metric.label.push_back({"zookeeper_version", std::string(server::kZooKeeperVersion)});
    metric.gauge.value = 1;

    const auto& traffic = status.traffic;
    const auto latency_sum = static_cast<double>(traffic.latency_ms_sum) / kMillisPerSecond;
    out.gauge("zabd_serving", "1 if the server serves client requests", status.serving ? 1 : 0);
    out.gauge("zabd_lag_seconds", "How far the server is behind its quorum, or how long its disk has finished nothing",
              static_cast<double>(status.lag.count()) / kMillisPerSecond);
    out.gauge("zabd_write_window_bytes", "Bytes of writes that the server may have in flight",
              static_cast<double>(status.write_window_bytes));
    out.gauge("zabd_epoch", "Epoch of the current leader", status.epoch);
    out.gauge("zabd_epoch_transactions", "Transactions applied in this epoch", status.zxid_applied.counter());
    out.counter("zabd_elections_total", "Completed elections", static_cast<double>(status.elections));
    out.gauge("zabd_last_election_seconds", "Duration of the last election, from LOOKING to serving",
              static_cast<double>(status.election_last.count()) / kMillisPerSecond);
    out.counter("zabd_requests_total", "Requests answered", static_cast<double>(traffic.requests));
    out.summary("zabd_request_seconds", "Time from receiving a request to sending its reply", traffic.requests,
                latency_sum);
    out.counter("zabd_writes_refused_total", "Writes refused because the disk was full",
                static_cast<double>(status.writes_refused));
}

void add_limits(Families& out, const core::Status& status, const server::ServerFigures& figures) {
    out.gauge("zabd_memory_max_bytes", "The memory limit that this server goes by",
              static_cast<double>(figures.memory_bytes_max));
    out.gauge("zabd_memory_used_bytes", "Anonymous memory of the process, which counts against that limit",
              static_cast<double>(figures.memory_bytes));
    out.gauge("zabd_memory_fragmented_bytes", "The part of it that is unused and lies between objects in use",
              static_cast<double>(figures.memory_waste_bytes));
    out.gauge("zabd_tree_memory_bytes", "Memory of tree, ACLs and sessions, by estimate",
              static_cast<double>(status.state_bytes));
    out.gauge("zabd_tree_memory_max_bytes",
              "What the smallest voter has for them. Beyond it, writes that grow the tree are refused",
              static_cast<double>(status.state_bytes_max));
    out.gauge("zabd_watch_memory_bytes", "Memory of this server's watches, by estimate",
              static_cast<double>(status.watch_bytes));
    out.gauge("zabd_sequence_used_ratio",
              "Of the fullest sequence counter, in steps of 0.01. At 1, sequential creates under its node are refused",
              status.sequence_used_percent / 100.0);
    out.gauge("zabd_longest_turn_seconds",
              "Most processor time that one piece of work has kept all clients waiting, since the start or srst",
              static_cast<double>(figures.longest_turn_cpu_us) / kMicrosPerSecond);
    auto& hits =
        out.family("zabd_limit_hits_total", "Times that a client has run into each limit", MetricType::Counter);
    for (std::size_t limit = 0; limit < kLimitNames.size(); ++limit) {
        auto& metric = hits.metric.emplace_back();
        metric.label.push_back({"limit", std::string(kLimitNames.at(limit))});
        metric.counter.value = static_cast<double>(figures.limit_hits.at(limit));
    }
}

void add_checks(Families& out, const core::Status& status, const server::CheckFigures& checks) {
    out.counter("zabd_scrubs_total", "Times that the scrubber has read log and checkpoint",
                static_cast<double>(checks.scrubs));
    out.gauge("zabd_data_damaged", "1 if the scrubber found damage the last time", checks.damaged ? 1 : 0);
    out.gauge("zabd_members_agreeing", "Other members with this server's digest",
              static_cast<double>(status.members_agreeing));
    out.gauge("zabd_members_differing", "Other members with another digest at the same zxid",
              static_cast<double>(status.members_differing));
    out.counter("zabd_repairs_total", "Times that this member has put its data aside while it ran",
                static_cast<double>(checks.repairs));
}

void add_archive(Families& out, const server::ArchiveFigures& archive) {
    out.gauge("zabd_archive_lag_seconds", "Time since the archive last had every transaction",
              static_cast<double>(archive.lag_ms) / kMillisPerSecond);
    out.gauge("zabd_archive_base_timestamp_seconds", "Time of the archive's newest base, 0 if there is none",
              static_cast<double>(archive.base_time_ms) / kMillisPerSecond);
    out.counter("zabd_archive_failures_total", "Failed attempts to archive", static_cast<double>(archive.failures));
    out.counter("zabd_archive_gaps_total", "Times that the archive could not go on where it ended",
                static_cast<double>(archive.gaps));
}

void add_storage(Families& out, const server::Config& config, const server::ServerFigures& figures) {
    const auto seconds = [](std::uint64_t us) { return static_cast<double>(us) / kMicrosPerSecond; };
    out.summary("zabd_log_sync_seconds", "Duration of an fsync of the log", figures.syncs,
                seconds(figures.sync_us_sum));
    out.gauge("zabd_log_sync_max_seconds", "Longest fsync of the log since start", seconds(figures.sync_us_max));
    out.gauge("zabd_log_sync_running_seconds", "Duration so far of the running fsync of the log, 0 if there is none",
              seconds(figures.sync_us_now));
    out.counter("zabd_log_slow_syncs_total", "Warnings about a slow fsync of the log",
                static_cast<double>(figures.slow_syncs));
    out.gauge("zabd_log_bytes", "Size of all log segments", static_cast<double>(figures.log_bytes));
    out.gauge("zabd_checkpoint_bytes", "Size of the checkpoint", static_cast<double>(figures.checkpoint_bytes));
    out.gauge("zabd_checkpoint_written_timestamp_seconds", "Time when the checkpoint was written, 0 if there is none",
              static_cast<double>(figures.checkpoint_at) / kMillisPerSecond);
    out.gauge("zabd_disk_full", "1 if the disk of the log or of the checkpoint is full", figures.disk_full ? 1 : 0);
    std::error_code error;
    const auto space = std::filesystem::space(config.log_dir, error);
    if (error) return;
    out.gauge("zabd_disk_free_bytes", "Free space on the disk of the log", static_cast<double>(space.available));
    out.gauge("zabd_disk_size_bytes", "Size of the disk of the log", static_cast<double>(space.capacity));
}

void add_stages(Families& out, const StageHistograms& stages) {
    auto& family =
        out.family("zabd_stage_seconds", "Time that a sample of the writes spent in each stage on this server",
                   MetricType::Histogram);
    for (std::size_t stage = 0; stage < kStages.size(); ++stage) {
        const auto counts = stages.counts(stage);
        auto& metric = family.metric.emplace_back();
        metric.label.push_back({"stage", std::string(kStages[stage])});
        auto& histogram = metric.histogram;
        histogram.sample_count = counts.count;
        histogram.sample_sum = static_cast<double>(counts.sum_us) / kMicrosPerSecond;
        std::uint64_t below = 0;
        for (std::size_t bucket = 0; bucket < kStageBounds.size(); ++bucket) {
            below += counts.buckets[bucket];
            histogram.bucket.push_back({below, static_cast<double>(kStageBounds[bucket]) / kMicrosPerSecond});
        }
    }
}

void add_certificates(Families& out, const Services& services, const server::ServerFigures& figures) {
    auto ends = figures.certificates_expire;
    for (const auto& [port, endpoint] : services.https) ends[port] = endpoint->expires();
    if (ends.empty()) return;
    auto& family = out.family("zabd_certificate_expiry_timestamp_seconds", "Time when the certificate in use expires",
                              MetricType::Gauge);
    for (const auto& [port, end] : ends) {
        auto& metric = family.metric.emplace_back();
        metric.label.push_back({"port", port});
        metric.gauge.value = static_cast<double>(end.time_since_epoch().count());
    }
}

void add_process(Families& out, const server::ServerFigures& figures) {
    rusage usage{};
    ::getrusage(RUSAGE_SELF, &usage);
    const auto seconds = [](const timeval& time) {
        return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / kMicrosPerSecond;
    };
    out.counter("process_cpu_seconds_total", "Processor time used", seconds(usage.ru_utime) + seconds(usage.ru_stime));
    out.gauge("process_resident_memory_bytes", "Memory in use", static_cast<double>(server::resident_bytes()));
    out.gauge("process_open_fds", "Open file descriptors", static_cast<double>(figures.descriptors_open));
    out.gauge("process_max_fds", "Limit of open file descriptors", static_cast<double>(figures.descriptors_max));
}

}  // namespace

asio::awaitable<http::Response> metrics_reply(Services& services) {
    const auto state = co_await state_of(services);
    Families out;
    add_zookeeper(out, services, state);
    add_server(out, state.status);
    add_limits(out, state.status, state.figures);
    add_storage(out, services.config, state.figures);
    if (state.figures.archive) add_archive(out, *state.figures.archive);
    add_checks(out, state.status, state.figures.checks);
    add_stages(out, services.stages);
    out.counter("zabd_audit_records_total", "Records written to the audit log",
                static_cast<double>(services.audit.written_count()));
    out.counter("zabd_audit_records_dropped_total",
                "Records that the audit log dropped, because too many were queued or the file could not be written",
                static_cast<double>(services.audit.dropped_count()));
    out.counter("zabd_server_log_lines_dropped_total",
                "Lines of the server's own log that were dropped because nobody read standard error",
                static_cast<double>(state.figures.server_log_lines_dropped));
    add_certificates(out, services, state.figures);
    add_process(out, state.figures);
    http::Response response;
    response.content_type = "text/plain; version=0.0.4; charset=utf-8";
    response.body = out.text();
    co_return response;
}

void add_metric_routes(Router& router, Services& services) {
    router.add({"GET", "/metrics", AccessRole::kMonitor, [&services](const Call&) { return metrics_reply(services); }});
}

}  // namespace zabd::admin
