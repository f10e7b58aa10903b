#include "server/monitor/monitor.hpp"

#include "base/text.hpp"
#include "server/version.hpp"

#include <fmt/format.h>

#include <cmath>

namespace zabd::server {
namespace {

constexpr std::uint64_t kMicrosPerMilli = 1000;

class Figures {
public:
    template <class Value>
    Figures& add(std::string_view name, const Value& value) {
        if constexpr (std::is_floating_point_v<Value>) {
            push(name, static_cast<double>(value));
        } else if constexpr (std::is_unsigned_v<Value>) {
            push(name, static_cast<std::uint64_t>(value));
        } else if constexpr (std::is_integral_v<Value>) {
            push(name, static_cast<std::int64_t>(value));
        } else {
            push(name, std::string(value));
        }
        return *this;
    }
    /// The five figures that ZooKeeper's default metrics provider writes for a summary.
    Figures& add(const MonitorSummary& summary) {
        const auto part = [&](std::string_view prefix) { return fmt::format("{}_{}", prefix, summary.name); };
        const auto& values = summary.values;
        return add(part("avg"), average(values.sum, values.count))
            .add(part("min"), values.min)
            .add(part("max"), values.max)
            .add(part("cnt"), values.count)
            .add(part("sum"), values.sum);
    }
    std::vector<Figure> release() { return std::move(figures_); }

private:
    template <class Value>
    void push(std::string_view name, Value value) {
        figures_.push_back({std::string(name), std::move(value)});
    }

    std::vector<Figure> figures_;
};

Summary one_value(std::uint64_t value) {
    Summary summary;
    summary.add(value);
    return summary;
}

std::uint64_t ms(milliseconds time) { return static_cast<std::uint64_t>(time.count()); }

bool in_ensemble(const core::Status& status) { return status.state != core::ServerState::kStandalone; }

std::string_view peer_state(core::ServerState state) {
    using enum core::ServerState;
    switch (state) {
        case kLeading: return "leading - broadcast";
        case kFollowing: return "following - broadcast";
        case kObserving: return "observing - broadcast";
        default: return "looking";
    }
}

void add_leader(Figures& out, const core::Status& status, const ServerFigures& figures) {
    out.add("learners", status.followers_synced + status.observers_synced)
        .add("followers", status.followers_synced)
        .add("synced_followers", status.followers_synced)
        .add("synced_non_voting_followers", 0)
        .add("synced_observers", status.observers_synced)
        .add("pending_syncs", status.syncs_pending)
        .add("leader_uptime", figures.time_in_role.count())
        .add("last_proposal_size", figures.proposals.last)
        .add("min_proposal_size", figures.proposals.min)
        .add("max_proposal_size", figures.proposals.max);
}

void add_ensemble(Figures& out, const core::Status& status, const ServerFigures& figures, std::size_t voters) {
    out.add("peer_state", peer_state(status.state))
        .add("quorum_size", voters)
        .add("epoch", status.epoch)
        .add("last_election_time", status.election_last.count())
        .add("zabd_digests_compared", status.digests_compared)
        .add("digest_mismatches_count", status.digest_mismatches);
    if (status.leader) out.add("leader_id", static_cast<int>(*status.leader));
    if (status.state == core::ServerState::kLeading) add_leader(out, status, figures);
}

void add_counters(Figures& out, const core::Counters& counters, const ServerFigures& figures) {
    out.add("looking_count", counters.lookings)
        .add("diff_count", counters.syncs_log)
        .add("snap_count", counters.syncs_snapshot)
        .add("proposal_count", counters.proposals)
        .add("commit_count", counters.commits)
        .add("learner_proposal_received_count", counters.proposals_received)
        .add("learner_commit_received_count", counters.commits_received)
        .add("revalidate_count", counters.revalidations)
        .add("connection_request_count", counters.connect_requests)
        .add("connection_revalidate_count", counters.reconnects)
        .add("connection_drop_count", counters.connections_dropped)
        .add("sessionless_connections_expired", figures.connections_expired)
        .add("bytes_received_count", figures.bytes_received)
        .add("response_bytes", counters.reply_bytes)
        .add("watch_bytes", counters.event_bytes);
}

}  // namespace

std::string_view state_name(core::ServerState state) {
    using enum core::ServerState;
    switch (state) {
        case kLeading: return "leader";
        case kFollowing: return "follower";
        case kObserving: return "observer";
        case kReadOnly: return "read-only";
        case kLooking: return "looking";
        case kStandalone: return "standalone";
    }
    return "";
}

std::string_view operation_name(wire::OpCode operation) {
    using enum wire::OpCode;
    switch (operation) {
        case kCreateSession: return "SESS";
        case kPing: return "PING";
        case kCreate:
        case kCreate2:
        case kCreateTtl:
        case kCreateContainer: return "CREA";
        case kDelete:
        case kDeleteContainer: return "DELE";
        case kSetData: return "SETD";
        case kGetData: return "GETD";
        case kExists: return "EXIS";
        case kGetChildren:
        case kGetChildren2: return "GETC";
        case kGetAcl: return "GETA";
        case kSetAcl: return "SETA";
        case kGetAllChildrenNumber: return "GETACN";
        case kGetEphemerals: return "GETE";
        case kMulti: return "MULT";
        case kMultiRead: return "MLTR";
        case kSync: return "SYNC";
        case kCheck: return "CHEC";
        case kSetWatches: return "SETW";
        case kSetWatches2: return "STW2";
        case kAddWatch: return "ADDW";
        case kCheckWatches: return "CHKW";
        case kRemoveWatches: return "REMW";
        case kReconfig: return "RECO";
        case kWhoAmI: return "HOMI";
        case kCloseSession: return "CLOS";
        default: return "NA";
    }
}

double average(std::uint64_t sum, std::uint64_t count) {
    if (count == 0) return 0.0;
    return std::round(static_cast<double>(sum) / static_cast<double>(count) * 1e4) / 1e4;
}

std::string decimal(double average) {
    auto text = fmt::format("{:.4f}", average);
    const auto last = text.find_last_not_of('0');
    text.resize(text[last] == '.' ? last + 2 : last + 1);
    return text;
}

std::vector<MonitorSummary> monitor_summaries(const core::Status& status, const ServerFigures& figures) {
    const auto& counters = status.counters;
    const auto& [created, deleted, changed, children] = counters.watches_fired;
    const auto& recovery = figures.recovery;
    return {
        {"election_time", counters.election, "Time from the start of an election until the leader is known"},
        {"unavailable_time", counters.unavailable, "Time from the start of an election until requests are answered"},
        {"leader_unavailable_time", counters.unavailable_leading,
         "The same, for elections that made this server the leader"},
        {"follower_sync_time", counters.follower_sync,
         "Follower: time from knowing the leader until requests are answered"},
        {"observer_sync_time", counters.observer_sync,
         "Observer: time from knowing the leader until requests are answered"},
        {"quorum_ack_latency", counters.commit_time, "Leader: time from a proposal to its commit"},
        {"propagation_latency", counters.propagation,
         "Time from the proposal of a write by the leader until it is applied here"},
        {"readlatency", counters.read_latency, "Time to answer a read"},
        {"updatelatency", counters.write_latency, "Time to answer a write"},
        {"snapshottime", figures.checkpoint_write_ms, "Working time to write a batch of the checkpoint"},
        {"dbinittime", one_value(ms(recovery.checkpoint + recovery.log)),
         "Time to read the checkpoint and the log at the start"},
        {"startup_snap_load_time", one_value(ms(recovery.checkpoint)), "Time to read the checkpoint at the start"},
        {"startup_txns_load_time", one_value(ms(recovery.log)), "Time to read the log at the start"},
        {"startup_txns_loaded", one_value(recovery.records), "Transactions read from the log at the start"},
        {"node_created_watch_count", created, "Watches triggered by a single creation of a node"},
        {"node_deleted_watch_count", deleted, "Watches triggered by a single deletion of a node"},
        {"node_changed_watch_count", changed, "Watches triggered by a single change of data"},
        {"node_children_watch_count", children, "Watches triggered by a single change of children"},
    };
}

std::vector<Figure> monitor_figures(const core::Status& status, const ServerFigures& figures, std::size_t voters) {
    const auto& traffic = status.traffic;
    Figures out;
    out.add("version", zookeeper_version_text())
        .add("zabd_version", zabd_version())
        .add("server_state", state_name(status.state))
        .add("zabd_zxid", hex(status.zxid_applied))
        .add("zabd_digest", status.digest)
        .add("avg_latency", average(traffic.latency_ms_sum, traffic.requests))
        .add("max_latency", traffic.latency_ms_max)
        .add("min_latency", traffic.latency_ms_min)
        .add("packets_received", traffic.received + figures.words_received)
        .add("packets_sent", traffic.sent + figures.words_sent)
        .add("num_alive_connections", status.connections)
        .add("outstanding_requests", status.outstanding)
        .add("uptime", status.uptime.count())
        .add("znode_count", status.nodes + 1)
        .add("watch_count", status.watches)
        .add("ephemerals_count", status.ephemerals)
        .add("approximate_data_size", status.approximate_bytes)
        .add("global_sessions", status.sessions)
        .add("local_sessions", 0)
        .add("open_file_descriptor_count", figures.descriptors_open)
        .add("max_file_descriptor_count", figures.descriptors_max)
        .add("connection_drop_probability", 0.0)
        .add("last_client_response_size", status.reply_bytes_last)
        .add("max_client_response_size", status.reply_bytes_max)
        .add("min_client_response_size", status.reply_bytes_min)
        .add("outstanding_tls_handshake", 0)
        .add("auth_failed_count", status.auth_failures)
        .add("non_mtls_remote_conn_count", 0)
        .add("non_mtls_local_conn_count", 0)
        .add("stale_sessions_expired", status.sessions_expired)
        .add("connection_rejected", figures.connections_rejected)
        .add("avg_fsynctime", average(figures.sync_us_sum, figures.syncs * kMicrosPerMilli))
        .add("max_fsynctime", figures.sync_us_max / kMicrosPerMilli)
        .add("cnt_fsynctime", figures.syncs)
        .add("sum_fsynctime", figures.sync_us_sum / kMicrosPerMilli)
        .add("zabd_io_uring", figures.io_uring ? 1 : 0)
        .add("zabd_server_log_lines_dropped", figures.server_log_lines_dropped)
        .add("zabd_longest_turn_cpu_us", figures.longest_turn_cpu_us)
        .add("zabd_sequence_counter_used_percent", status.sequence_used_percent)
        .add("zabd_tree_memory_bytes", status.state_bytes)
        .add("zabd_tree_memory_max_bytes", status.state_bytes_max);
    for (std::size_t limit = 0; limit < kLimitNames.size(); ++limit)
        out.add(fmt::format("zabd_limit_hits_{}", kLimitNames.at(limit)), figures.limit_hits.at(limit));
    add_counters(out, status.counters, figures);
    for (const auto& summary : monitor_summaries(status, figures)) out.add(summary);
    if (in_ensemble(status)) add_ensemble(out, status, figures, voters);
    return out.release();
}

}  // namespace zabd::server
