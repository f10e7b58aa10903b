#include "server/monitor/metric_table.hpp"

#include "base/text.hpp"
#include "server/monitor/formatting.hpp"
#include "server/system/version.hpp"

#include <algorithm>
#include <span>
#include <string>

namespace zabd::server {
namespace rows {
namespace {

using core::ServerState;
using core::Status;
using enum Metric::Type;

constexpr std::uint64_t kThousand = 1000;
constexpr std::uint64_t kMillion = 1'000'000;

double seconds_of_ms(std::int64_t ms) { return static_cast<double>(ms) / kThousand; }
double seconds_of_us(std::uint64_t us) { return static_cast<double>(us) / kMillion; }

Summary once(std::integral auto value) {
    Summary summary;
    summary.add(static_cast<std::uint64_t>(value));
    return summary;
}

Distribution with_quantiles(const Summary& all, std::span<const std::uint32_t> latest) {
    latest = latest.first(std::min<std::size_t>(all.count, latest.size()));
    std::vector sorted(latest.begin(), latest.end());
    std::ranges::sort(sorted);
    Distribution values{all};
    if (sorted.empty()) return values;
    for (const unsigned percent : {50U, 90U, 99U})
        values.quantiles.emplace_back(percent / 100.0, sorted[sorted.size() * percent / 100]);
    return values;
}

std::string peer_state(const Status& status) {
    const std::string phase = status.serving || status.partitioned ? "broadcast" : "synchronization";
    switch (status.state) {
        case ServerState::kLeading: return "leading - " + phase;
        case ServerState::kFollowing: return "following - " + phase;
        case ServerState::kObserving: return "observing - " + phase;
        default: return "looking";
    }
}

// --- with ZooKeeper's names ------------------------------------------------------------------------------------------

void identity(Metrics& out, const Status& status) {
    out.text("version", zookeeper_version_text());
    out.text("zabd_version", zabd_version());
    out.text("server_state", state_name(status.state));
    out.text("zabd_zxid", hex(status.zxid_applied));
    out.gauge("zabd_digest", status.digest, "Digest of the tree, which a double cannot hold").only_flat();
    out.family("zabd_info", kGauge, "Always 1; the labels contain the version")
        .add({{"version", std::string(zabd_version())}, {"zookeeper_version", std::string(kZooKeeperVersion)}}, 1)
        .only_prometheus();
    auto& states = out.family("zabd_server_state", kGauge, "1 for the current state of the server, 0 for the others");
    states.only_prometheus();
    using enum ServerState;
    for (const auto state : {kStandalone, kLooking, kLeading, kFollowing, kObserving, kReadOnly})
        states.add({{"state", std::string(state_name(state))}}, state == status.state);
}

void basics(Metrics& out, const Status& status, const ServerStats& stats) {
    const auto& traffic = status.traffic;
    out.gauge("avg_latency", average(traffic.latency_ms_sum, traffic.requests),
              "Average time to answer a request, in ms");
    out.gauge("max_latency", traffic.latency_ms_max, "Longest time to answer a request, in ms");
    out.gauge("min_latency", traffic.latency_ms_min, "Shortest time to answer a request, in ms");
    out.gauge("packets_received", traffic.received + stats.words_received, "Packets from clients since start or srst");
    out.gauge("packets_sent", traffic.sent + stats.words_sent, "Packets to clients since start or srst");
    out.gauge("num_alive_connections", status.connections, "Connections of clients");
    out.gauge("outstanding_requests", status.outstanding, "Requests received and not yet answered");
    out.gauge("uptime", status.uptime.count(), "Time since the server started, in ms");
    out.gauge("znode_count", status.nodes + 1, "Number of znodes, counted as in ZooKeeper");
    out.gauge("watch_count", status.watches, "Watches set by this server's clients");
    out.gauge("ephemerals_count", status.ephemerals, "Ephemeral nodes");
    out.gauge("approximate_data_size", status.approximate_bytes, "Size of all paths and data, in bytes");
    out.gauge("global_sessions", status.sessions, "Sessions of the ensemble");
    out.gauge("local_sessions", status.local_sessions,
              "Sessions opened in read-only mode, which no other server knows");
    out.gauge("open_file_descriptor_count", stats.descriptors_open, "Open file descriptors");
    out.gauge("max_file_descriptor_count", stats.descriptors_max, "Limit of open file descriptors");
    out.gauge("connection_drop_probability", stats.connections.full || stats.connections.memory_full ? 1.0 : 0.0,
              "1 while maxCnxns, the file descriptors or memory allow no further connection");
    out.gauge("last_client_response_size", status.reply_bytes_last, "Bytes of the last reply, -1 before the first");
    out.gauge("max_client_response_size", status.reply_bytes_max, "Bytes of the longest reply, -1 before the first");
    out.gauge("min_client_response_size", status.reply_bytes_min, "Bytes of the shortest reply, -1 before the first");
    out.gauge("outstanding_tls_handshake", stats.connections.handshakes, "TLS handshakes in progress with clients");
    out.gauge("auth_failed_count", status.auth_failures, "Failed authentication attempts");
    out.gauge("non_mtls_remote_conn_count", stats.connections.plaintext_remote,
              "Connections without TLS since the start, except from loopback");
    out.gauge("non_mtls_local_conn_count", stats.connections.plaintext_local,
              "Connections without TLS since the start, from loopback");
    out.counter("stale_sessions_expired", status.sessions_expired, "Sessions that expired");
    out.counter("connection_rejected", stats.connections.rejected, "Connections refused because of a limit");
}

void member(Metrics& out, const Status& status, const ServerStats& stats) {
    out.text("peer_state", peer_state(status));
    out.gauge("quorum_size", stats.voters, "Voters of the ensemble");
    out.gauge("epoch", status.epoch, "zabd_epoch").only_flat();
    out.gauge("last_election_time", status.election_last.count(), "zabd_last_election_seconds, in ms").only_flat();
    out.counter("zabd_digests_compared_total", status.digests_compared,
                "Digests of a ZooKeeper leader that were checked");
    out.counter("digest_mismatches_count", status.digest_mismatches,
                "Digests of a ZooKeeper leader that were not ours");
    if (status.leader) out.gauge("leader_id", static_cast<int>(*status.leader), "Server id of the leader");
}

void leader(Metrics& out, const Status& status, const ServerStats& stats) {
    using zab::LearnerStatus;
    const auto& learners = stats.learners;
    const auto has_no_vote = [](const LearnerStatus& one) { return one.up_to_date && !one.observes && !one.votes; };
    out.gauge("learners", learners.size(), "Leader: connected followers and observers, in sync or not");
    out.gauge("followers", std::ranges::count(learners, false, &LearnerStatus::observes),
              "Leader: connected followers, in sync or not");
    out.gauge("synced_followers", status.followers_synced, "Leader: followers in sync that vote");
    out.gauge("synced_non_voting_followers", std::ranges::count_if(learners, has_no_vote),
              "Leader: followers in sync that do not vote");
    out.gauge("synced_observers", status.observers_synced, "Leader: observers in sync");
    out.gauge("pending_syncs", status.syncs_pending, "Leader: sync requests not answered yet");
    out.gauge("leader_uptime", stats.time_in_role.count(), "Leader: time since the server became leader, in ms");
    out.gauge("last_proposal_size", stats.proposals.last, "Bytes of the last proposal, -1 before the first");
    out.gauge("min_proposal_size", stats.proposals.min, "Bytes of the shortest proposal, -1 before the first");
    out.gauge("max_proposal_size", stats.proposals.max, "Bytes of the longest proposal, -1 before the first");
    const auto by_follower = [&](std::string_view name, Summary LearnerStatus::* values, std::string_view help) {
        auto& metric = out.family(name, kSummary, help);
        for (const auto& one : learners)
            if (!one.observes)
                metric.add({{"key", std::to_string(static_cast<int>(one.server))}}, Distribution{one.*values});
    };
    by_follower("ack_latency", &LearnerStatus::ack_ms,
                "Leader, sampled: time from sending a proposal to the follower's ACK");
    by_follower("learner_handler_qp_size", &LearnerStatus::backlog,
                "Leader, sampled: proposals that the follower has not acknowledged");
}

void replication(Metrics& out, const core::Counters& counters) {
    const auto& queues = counters.queues;
    out.counter("looking_count", counters.lookings, "Times that the server entered the state LOOKING");
    out.counter("diff_count", counters.syncs_log, "Leader: learners synchronised with a DIFF from the log");
    out.counter("snap_count", counters.syncs_snapshot, "Leader: learners synchronised with a snapshot");
    out.counter("proposal_count", counters.proposals, "Leader: transactions proposed");
    out.counter("commit_count", counters.commits, "Leader: transactions committed");
    out.counter("learner_proposal_received_count", counters.proposals_received, "Follower: proposals received");
    out.counter("learner_commit_received_count", counters.commits_received, "Learner: commits received");
    out.counter("revalidate_count", counters.revalidations, "Leader: session revalidations requested by learners");
    out.summary("election_time", counters.election, "Time from the start of an election until the leader is known");
    out.summary("unavailable_time", counters.unavailable, "Time from the start of an election until serving");
    out.summary("leader_unavailable_time", counters.unavailable_leading,
                "Time from the start of an election until serving as leader");
    out.summary("follower_sync_time", counters.follower_sync, "Follower: time from knowing the leader until serving");
    out.summary("observer_sync_time", counters.observer_sync, "Observer: time from knowing the leader until serving");
    out.summary("quorum_ack_latency", counters.commit_time, "Leader: time from a proposal to its commit");
    out.summary("propagation_latency", counters.propagation, "Time from a proposal until it is applied here");
    out.summary("proposal_latency", queues.age_received, "Learner, sampled: time from a proposal until it arrives");
    out.summary("commit_propagation_latency", queues.age_committed,
                "Learner, sampled: time from a proposal until its commit arrives");
    out.family("proposal_ack_creation_latency", kSummary, "Sampled: time from a proposal until it is durable here")
        .add({}, with_quantiles(queues.age_durable, queues.ages_durable));
}

void clients(Metrics& out, const core::Counters& counters, const ServerStats& stats) {
    out.counter("connection_request_count", counters.connect_requests, "Connections that requested a session");
    out.counter("connection_revalidate_count", counters.reconnects, "Connections that resumed a session");
    out.counter("connection_drop_count", counters.connections_dropped, "Connections that ended before their session");
    out.counter("sessionless_connections_expired", stats.connections.expired,
                "Connections closed because they requested no session in time");
    out.counter("bytes_received_count", stats.bytes_received, "Bytes received from clients");
    out.counter("response_bytes", counters.reply_bytes, "Bytes of replies to clients");
    out.counter("ensemble_auth_success", counters.ensemble_right, "Clients that named this ensemble");
    out.counter("ensemble_auth_fail", counters.ensemble_wrong, "Clients that named another ensemble");
    out.counter("ensemble_auth_skip", counters.ensemble_unnamed, "Checks in which client or ensemble had no name");
    out.summary("readlatency", counters.read_latency, "Time to answer a read");
    out.summary("updatelatency", counters.write_latency, "Time to answer a write");
}

void watches(Metrics& out, const core::Counters& counters) {
    const auto& [created, deleted, changed, children] = counters.watches_fired;
    out.counter("watch_bytes", counters.event_bytes, "Bytes of watch events to clients");
    out.counter("dead_watchers_queued", counters.watchers_dropped, "Connections that ended with watches");
    out.counter("dead_watchers_cleared", counters.watcher_removal.count, "Ended connections whose watches are removed");
    out.summary("dead_watchers_cleaner_latency", counters.watcher_removal, "Time until those watches were removed");
    out.summary("node_created_watch_count", created, "Watches triggered by a single creation of a node");
    out.summary("node_deleted_watch_count", deleted, "Watches triggered by a single deletion of a node");
    out.summary("node_changed_watch_count", changed, "Watches triggered by a single change of data");
    out.summary("node_children_watch_count", children, "Watches triggered by a single change of children");
}

/// ZooKeeper's PrepRequestProcessor is admission and the proposer here.
void preparing(Metrics& out, const core::QueueStats& queues, const StepTimes& steps) {
    out.counter("prep_processor_request_queued", queues.write_admission.count, "Writes of this server's clients");
    out.summary("prep_processor_queue_size", queues.held, "Requests that wait for admission, when one joins them");
    out.summary("prep_processor_queue_time_ms", queues.write_admission, "Time that a write waited for admission");
    out.summary("prep_process_time", steps.prepare, "Leader, sampled: time to make a transaction", kMillion);
    out.summary("close_session_prep_time", steps.prepare_close,
                "Leader, sampled: time to make the transaction that closes a session", kMillion);
    out.counter("outstanding_changes_queued", queues.changes_queued, "Leader: nodes that got a proposal in flight");
    out.counter("outstanding_changes_removed", queues.changes_removed, "Leader: nodes whose proposals have ended");
}

/// Its SyncRequestProcessor is the log.
void logging(Metrics& out, const core::QueueStats& queues, const ServerStats& stats) {
    const Summary syncs{stats.log.syncs, stats.log.sync_us_sum, stats.log.sync_us_min, stats.log.sync_us_max};
    out.summary("fsynctime", syncs, "Duration of an fsync of the log, in ms", kThousand);
    out.summary("zabd_log_sync_seconds", syncs, "Duration of an fsync of the log", kMillion).only_prometheus();
    out.counter("sync_processor_request_queued", queues.logged, "Transactions given to the log");
    out.summary("sync_processor_queue_size", queues.log_queue, "Transactions in the log's queue when an fsync ends");
    out.summary("sync_processor_batch_size", stats.log.sync_records, "Transactions in one fsync");
    out.summary("sync_processor_queue_flush_time_ms", queues.log_wait,
                "Sampled: time from giving a transaction to the log until it is durable");
}

/// Its CommitProcessor and FinalRequestProcessor are the order of requests and the state machine.
void applying(Metrics& out, const core::QueueStats& queues, const StepTimes& steps) {
    out.counter("request_commit_queued", queues.committed, "Committed transactions queued to be applied");
    out.summary("requests_in_session_queue", queues.session_queue,
                "Waiting requests of a session, when one joins them");
    out.summary("read_commitproc_time_ms", queues.read_wait, "Time that a read waited behind a write or a sync");
    out.summary("reads_after_write_in_session_queue", queues.reads_after_write, "Reads that waited behind a write");
    out.summary("local_write_committed_time_ms", queues.own_apply_wait,
                "Time that a committed write of this server's clients was queued");
    out.summary("server_write_committed_time_ms", queues.other_apply_wait,
                "Time that any other committed transaction was queued");
    out.summary("commit_commit_proc_req_queued", queues.commits_waiting, "Commits that wait before a batch is applied");
    out.summary("write_commit_proc_req_queued", queues.writes_waiting, "Writes that wait before a batch is applied");
    out.summary("read_commit_proc_req_queued", queues.reads_waiting, "Reads that wait before a batch is applied");
    out.summary("pending_session_queue_size", queues.sessions_waiting, "Sessions that wait before a batch is applied");
    out.summary("write_commit_proc_issued", queues.commits_applied, "Transactions applied in one batch");
    out.summary("reads_issued_from_session_queue", queues.reads_released, "Waiting reads that a batch has released");
    out.summary("session_queues_drained", queues.sessions_drained, "Sessions whose queues a batch has emptied");
    out.summary("write_batch_time_in_commit_processor", steps.apply_batch, "Sampled: time to apply a batch", kMillion);
    out.summary("write_final_proc_time_ms", steps.apply, "Sampled: time to apply and answer a write", kMillion);
    out.summary("read_final_proc_time_ms", steps.read, "Sampled: time to execute and answer a read", kMillion);
}

void snapshots(Metrics& out, const ServerStats& stats) {
    const auto& [checkpoint, log, records] = stats.recovery;
    out.summary("snapshottime", stats.checkpoint.write_ms, "Working time to write a batch of the checkpoint");
    out.summary("dbinittime", once((checkpoint + log).count()), "Time to read the checkpoint and the log at the start");
    out.summary("startup_snap_load_time", once(checkpoint.count()), "Time to read the checkpoint at the start");
    out.summary("startup_txns_load_time", once(log.count()), "Time to read the log at the start");
    out.summary("startup_txns_loaded", once(records), "Transactions read from the log at the start");
}

// --- zabd's own ------------------------------------------------------------------------------------------------------

void service(Metrics& out, const Status& status, const ServerStats& stats) {
    const auto& traffic = status.traffic;
    out.gauge("zabd_serving", status.serving, "1 if the server serves client requests");
    out.gauge("zabd_lag_seconds", seconds_of_ms(status.lag.count()),
              "How far the server is behind its quorum, or how long its disk has finished nothing");
    out.gauge("zabd_write_window_bytes", status.write_window_bytes, "Bytes of writes allowed in flight");
    out.gauge("zabd_epoch", status.epoch, "Epoch of the current leader");
    out.gauge("zabd_epoch_transactions", status.zxid_applied.counter(), "Transactions applied in this epoch");
    out.counter("zabd_elections_total", status.elections, "Completed elections");
    out.gauge("zabd_last_election_seconds", seconds_of_ms(status.election_last.count()),
              "Duration of the last election, from LOOKING to serving");
    out.counter("zabd_requests_total", traffic.requests, "Requests answered");
    out.summary("zabd_request_seconds", {traffic.requests, traffic.latency_ms_sum}, "Time to answer a request",
                kThousand)
        .only_prometheus();
    out.counter("zabd_writes_refused_total", status.writes_refused, "Writes refused because the disk was full");
    out.gauge("zabd_io_threads", stats.connections.io_threads, "Threads that read and write the sockets of clients");
    out.counter("zabd_io_thread_transfers_total", stats.connections.transfers_offloaded,
                "Times that an I/O thread has read or written a socket");
    out.gauge("zabd_io_uring", stats.io_uring, "1 if io_uring serves the sockets of clients");
    out.gauge("zabd_http_connections", stats.http_connections, "Open connections of the HTTP endpoint");
    out.gauge("zabd_http_waiting_requests", stats.http_waiting_requests,
              "Long polls, event streams and requests for locks that wait at the HTTP endpoint");
    out.counter("zabd_server_log_lines_dropped_total", stats.server_log_lines_dropped,
                "Lines of the server's own log that were dropped because nobody read standard error");
    out.counter("zabd_tls_full_handshakes_total", stats.handshakes.full, "Full TLS handshakes with clients");
    out.counter("zabd_tls_resumed_handshakes_total", stats.handshakes.resumed,
                "TLS handshakes with clients that resumed a session by a ticket");
    auto& ends =
        out.family("zabd_certificate_expiry_timestamp_seconds", kGauge, "Time when the certificate in use expires");
    for (const auto& [port, tls] : stats.tls_ports) ends.add({{"port", port}}, tls.expires.time_since_epoch().count());
    auto& lists = out.family("zabd_crl_expiry_timestamp_seconds", kGauge, "Time when the first CRL in use expires");
    for (const auto& [port, tls] : stats.tls_ports)
        if (!tls.lists.empty()) lists.add({{"port", port}}, tls.lists.front().time.time_since_epoch().count());
}

void limits(Metrics& out, const Status& status, const ServerStats& stats) {
    out.gauge("zabd_memory_max_bytes", stats.memory_bytes_max, "Memory limit in effect for this server");
    out.gauge("zabd_memory_used_bytes", stats.memory_bytes,
              "Anonymous memory and socket buffers, which count against that limit");
    out.gauge("zabd_socket_buffer_bytes", stats.connections.kernel_bytes, "The kernel's buffers of the client sockets")
        .only_prometheus();
    out.gauge("zabd_memory_fragmented_bytes", stats.memory_waste_bytes, "Unused memory between objects in use");
    out.gauge("zabd_tree_memory_bytes", status.state_bytes, "Memory of tree, ACLs and sessions, by estimate");
    out.gauge("zabd_tree_memory_max_bytes", status.state_bytes_max,
              "Memory budget of the smallest voter for the tree. Beyond it, writes that grow the tree are refused");
    out.gauge("zabd_watch_memory_bytes", status.watch_bytes, "Memory of this server's watches, by estimate");
    out.gauge("zabd_sequence_used_ratio", status.sequence_used_percent / 100.0,
              "Used share of the fullest sequence counter, in steps of 0.01. At 1, its sequential creates fail")
        .only_prometheus();
    out.gauge("zabd_sequence_counter_used_percent", status.sequence_used_percent, "The same").only_flat();
    out.gauge("zabd_longest_turn_seconds", seconds_of_us(stats.longest_turn_cpu_us),
              "Longest CPU time that one piece of work has kept all clients waiting, since the start or srst")
        .only_prometheus();
    out.gauge("zabd_longest_turn_cpu_us", stats.longest_turn_cpu_us, "The same").only_flat();
    auto& hits = out.family("zabd_limit_hits_total", kCounter, "Times that a client has run into each limit");
    for (std::size_t limit = 0; limit < kLimitNames.size(); ++limit)
        hits.add({{"limit", std::string(kLimitNames.at(limit))}}, stats.limit_hits.at(limit));
}

void stored_data(Metrics& out, const Status& status, const ServerStats& stats) {
    out.gauge("zabd_log_sync_max_seconds", seconds_of_us(stats.log.sync_us_max),
              "Longest fsync of the log since start");
    out.gauge("zabd_log_sync_running_seconds", seconds_of_us(stats.log.sync_us_now),
              "Duration so far of the running fsync of the log, 0 if there is none");
    out.counter("zabd_log_slow_syncs_total", stats.slow_syncs, "Warnings about a slow fsync of the log");
    out.gauge("zabd_log_bytes", stats.log.size_bytes, "Size of all log segments");
    out.gauge("zabd_checkpoint_bytes", stats.checkpoint.size_bytes, "Size of the checkpoint");
    out.gauge("zabd_checkpoint_written_timestamp_seconds", seconds_of_ms(stats.checkpoint_at),
              "Time when the checkpoint was written, 0 if there is none");
    out.gauge("zabd_disk_full", stats.disk_full, "1 if the disk of the log or of the checkpoint is full");
    out.counter("zabd_scrubs_total", stats.checks.scrubs, "Times that the scrubber has read log and checkpoint");
    out.gauge("zabd_data_damaged", stats.checks.corrupt, "1 if the scrubber found corruption the last time");
    out.gauge("zabd_members_agreeing", status.members_agreeing, "Other members with this server's digest");
    out.gauge("zabd_members_differing", status.members_differing, "Other members with another digest at the same zxid");
    out.counter("zabd_repairs_total", stats.checks.repairs,
                "Times that this member has quarantined and repaired its data while running");
}

void archive(Metrics& out, const ArchiveStats& stats) {
    out.gauge("zabd_archive_lag_seconds", seconds_of_ms(stats.lag_ms), "Time since the archive was last up to date");
    out.gauge("zabd_archive_base_timestamp_seconds", seconds_of_ms(stats.base_time_ms),
              "Time of the archive's newest base backup, 0 if there is none");
    out.counter("zabd_archive_failures_total", stats.failures, "Failed attempts to archive");
    out.counter("zabd_archive_gaps_total", stats.gaps, "Gaps in the archived WAL");
}

void health(Metrics& out, const wire::HealthRecord& record) {
    auto& refusals = out.family("zabd_write_refusal", kGauge, "1 for the reason why this server refuses writes");
    for (const auto name : wire::kRefusalNames)
        refusals.add({{"reason", std::string(name)}}, record.refusal && wire::kind_name(record.refusal->kind) == name);
    auto& warnings = out.family("zabd_warnings", kGauge, "Warnings in the health record, which zabctl status prints");
    const auto name_of = [](const auto& warning) { return wire::kind_name(warning.kind); };
    for (const auto name : wire::kWarningNames)
        warnings.add({{"kind", std::string(name)}}, std::ranges::count(record.warnings, name, name_of));
}

void scraped(Metrics& out, const ScrapeStats& scrape, const ServerStats& stats) {
    auto& stages = out.family("zabd_stage_seconds", kHistogram, "Time that a sample of the writes spent in each stage");
    for (const auto& [stage, times] : scrape.stages) stages.add({{"stage", std::string(stage)}}, times);
    auto& reads = out.family("read_per_namespace", kSummary, "Bytes that clients read here, by child of the root");
    for (const auto& [name, load] : scrape.namespaces)
        reads.add({{"key", name}}, Distribution{{load.reads, load.read_bytes}});
    auto& writes = out.family("write_per_namespace", kSummary, "Bytes that clients write here, by child of the root");
    for (const auto& [name, load] : scrape.namespaces)
        writes.add({{"key", name}}, Distribution{{load.writes, load.written_bytes}});
    out.counter("zabd_audit_records_total", scrape.audit_records, "Records written to the audit log");
    out.counter("zabd_audit_records_dropped_total", scrape.audit_records_dropped,
                "Records that the audit log dropped, because too many were queued or the file could not be written");
    if (scrape.log_disk) {
        out.gauge("zabd_disk_free_bytes", scrape.log_disk->available, "Free space on the disk of the log");
        out.gauge("zabd_disk_size_bytes", scrape.log_disk->capacity, "Size of the disk of the log");
    }
    out.counter("process_cpu_seconds_total", scrape.cpu_seconds, "CPU time used");
    out.gauge("process_resident_memory_bytes", scrape.resident_bytes, "Memory in use");
    out.gauge("process_open_fds", stats.descriptors_open, "Open file descriptors");
    out.gauge("process_max_fds", stats.descriptors_max, "Limit of open file descriptors");
}

}  // namespace
}  // namespace rows

/// The rows up to those of the leader must fit into the 4096 bytes of mntr that collectd reads.
Metrics metrics_of(const core::Status& status, const ServerStats& stats, const ScrapeStats* scrape) {
    Metrics out;
    const auto& counters = status.counters;
    rows::identity(out, status);
    rows::basics(out, status, stats);
    if (status.state != core::ServerState::kStandalone) rows::member(out, status, stats);
    if (status.state == core::ServerState::kLeading) rows::leader(out, status, stats);
    rows::replication(out, counters);
    rows::clients(out, counters, stats);
    rows::watches(out, counters);
    rows::preparing(out, counters.queues, stats.steps);
    rows::logging(out, counters.queues, stats);
    rows::applying(out, counters.queues, stats.steps);
    rows::snapshots(out, stats);
    rows::service(out, status, stats);
    rows::limits(out, status, stats);
    rows::stored_data(out, status, stats);
    if (stats.archive) rows::archive(out, *stats.archive);
    if (scrape) rows::health(out, scrape->health);
    if (scrape) rows::scraped(out, *scrape, stats);
    return out;
}

}  // namespace zabd::server
