// The core's metrics as plain values, for the four-letter words, the admin server and Prometheus.
#pragma once

#include "base/ids.hpp"
#include "base/summary.hpp"
#include "base/time.hpp"
#include "wire/opcodes.hpp"
#include "zab/events.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::core {

/// Since the start or the last srst. Times in ms.
struct Traffic {
    std::uint64_t received = 0;  // frames
    std::uint64_t sent = 0;      // frames
    std::uint64_t requests = 0;  // answered, each with a latency
    std::uint64_t latency_ms_sum = 0;
    std::uint64_t latency_ms_min = 0;
    std::uint64_t latency_ms_max = 0;
};

/// kStandalone: the configuration names no other server.
enum class ServerState : std::uint8_t { kStandalone, kLooking, kLeading, kFollowing, kObserving, kReadOnly };
/// Of a member of an ensemble that is not read-only.
[[nodiscard]] inline ServerState state_in(zab::Role role) {
    switch (role) {
        case zab::Role::kLooking: return ServerState::kLooking;
        case zab::Role::kLeading: return ServerState::kLeading;
        case zab::Role::kFollowing: return ServerState::kFollowing;
        case zab::Role::kObserving: return ServerState::kObserving;
    }
    return ServerState::kLooking;
}

/// What a server that stops reading from its clients would still have to wait for.
enum class Unfinished : std::uint8_t {
    kNothing,
    kSlowClients,  // requests or events wait only for their own clients, which are slow consumers or throttled
    kRequests,
};

/// Where the tree is. Eviction changes nothing on disk, so log and checkpoint still have it.
enum class Residence : std::uint8_t {
    kInMemory,
    kEvicted,  // to free memory for a snapshot. No node can be read until that is installed
    /// Evicted, and no snapshot will replace it. The core takes no more part in its ensemble, as if it had crashed:
    /// recover another one from the disk.
    kAbandoned,
};

/// Lengths of the queues on a request's way, and the times spent in them. Since the start; times in ms.
struct QueueStats {
    // For each request.
    Summary held;               // requests that wait for admission, when one joins them
    Summary write_admission;    // from a write's arrival until it is proposed or forwarded
    Summary session_queue;      // a session's unanswered requests, when one joins them
    Summary read_wait;          // of a read after a write or a sync
    Summary reads_after_write;  // reads that the answer to a write has released

    // For each transaction.
    std::uint64_t changes_queued = 0;   // leader: nodes that a proposal began to change
    std::uint64_t changes_removed = 0;  // leader: nodes whose last proposal in flight has ended
    std::uint64_t logged = 0;
    std::uint64_t committed = 0;
    Summary own_apply_wait;    // of a committed write of this server's clients
    Summary other_apply_wait;  // of any other committed transaction

    // For each report of the log.
    Summary log_queue;

    // For each run of transactions that are applied together: before it,
    Summary commits_waiting;
    Summary writes_waiting;
    Summary reads_waiting;
    Summary sessions_waiting;
    // and during it.
    Summary commits_applied;
    Summary reads_released;
    Summary sessions_drained;

    // For one transaction at a time. Its age is the time since the leader has made it, by the two wall clocks.
    Summary log_wait;  // from giving it to the log until it is durable
    Summary age_received;
    Summary age_durable;
    std::array<std::uint32_t, 64> ages_durable{};  // the latest; the next goes to age_durable.count modulo the size
    Summary age_committed;
};

/// Since the start: srst does not reset these. Times in ms. server/monitor/metric_table.cpp has their public names.
struct Counters {
    // The search for a leader.
    std::uint64_t lookings = 0;   // how often it began
    Summary election;             // from the beginning of a search until a leader is known
    Summary unavailable;          // from the beginning of a search until requests are answered
    Summary unavailable_leading;  // the same, only where this server became the leader
    Summary follower_sync;        // follower: from the time the leader is known until requests are answered
    Summary observer_sync;        // observer: the same

    // Leader.
    std::uint64_t proposals = 0;
    std::uint64_t commits = 0;
    Summary commit_time;               // from the proposal until it is committed and durable here
    std::uint64_t syncs_log = 0;       // learners brought up to date from the log
    std::uint64_t syncs_snapshot = 0;  // learners brought up to date with a snapshot
    std::uint64_t revalidations = 0;   // of sessions, by learners

    // Learner.
    std::uint64_t proposals_received = 0;  // follower
    std::uint64_t commits_received = 0;
    /// On any server: from the time that the leader's clock gave the transaction until it is applied here.
    Summary propagation;

    // Clients.
    std::uint64_t connect_requests = 0;
    std::uint64_t reconnects = 0;           // connect requests for an existing session
    std::uint64_t connections_dropped = 0;  // closed by the client or the network while their session was open
    Summary read_latency;
    Summary write_latency;
    std::uint64_t reply_bytes = 0;
    std::uint64_t event_bytes = 0;  // of watch events
    /// Watches fired by one event, for each type of event: created, deleted, data changed, children changed.
    std::array<Summary, 4> watches_fired;
    std::uint64_t watchers_dropped = 0;  // connections that ended with watches
    Summary watcher_removal;             // from then until their watches are gone
    std::uint64_t ensemble_right = 0;    // this and the next two: auth packets of the scheme "ensemble"
    std::uint64_t ensemble_wrong = 0;
    std::uint64_t ensemble_unnamed = 0;

    QueueStats queues;
};

struct Status {
    ServerState state = ServerState::kStandalone;
    bool serving = true;  // clients' requests are answered
    /// Instead of serving: it keeps its role, but misses its leader or its quorum. It answers while its lease lasts.
    bool partitioned = false;
    Millis lag{0};                     // see zab::Lag
    std::optional<ServerId> leader{};  // while serving in an ensemble
    Epoch epoch = 0;                   // current
    std::size_t followers_synced = 0;  // leader: followers that are up to date
    std::size_t observers_synced = 0;  // leader: observers that are up to date
    std::uint64_t elections = 0;       // since the start: searches for a leader that succeeded
    Millis election_last{0};           // from the start, or the end of serving, until it served again
    Zxid zxid_proposed;
    Zxid zxid_applied;
    Zxid zxid_logged;  // the last one that is applied, and durable here
    std::uint64_t digest_logged = 0;
    Traffic traffic;
    std::size_t connections = 0;
    std::size_t connected_sessions = 0;    // without four-letter words, such as the probes of other members
    std::size_t outstanding = 0;           // requests received and not yet answered
    std::uint64_t write_window_bytes = 0;  // see WriteWindow
    std::size_t syncs_pending = 0;         // leader: syncs of its clients and learners that are not answered yet
    std::size_t sessions = 0;
    std::size_t local_sessions = 0;  // see session::ReadOnlyMode
    std::size_t nodes = 0;           // without ZooKeeper's second root
    std::size_t ephemerals = 0;
    std::size_t watches = 0;
    std::uint64_t approximate_bytes = 0;  // of paths and data
    std::uint64_t state_bytes = 0;        // what tree, ACLs and sessions take in memory, roughly
    std::uint64_t free_slot_bytes = 0;    // what the slots of deleted nodes take besides
    std::uint64_t state_bytes_max = 0;    // that the smallest voter has memory for; 0: any
    std::uint64_t watch_bytes = 0;        // what the watches take in memory, roughly
    unsigned sequence_used_percent = 0;   // of the fullest sequence counter
    std::uint64_t digest = 0;
    /// Since the start: how often the digest was compared with the one that a ZooKeeper leader sends with a
    /// transaction.
    std::uint64_t digests_compared = 0;
    std::uint64_t digest_mismatches = 0;  // how often the two differed
    std::size_t members_agreeing = 0;     // other members that have our digest
    std::size_t members_differing = 0;
    std::int64_t reply_bytes_last = -1;  // of replies to requests; -1: none yet
    std::int64_t reply_bytes_min = -1;
    std::int64_t reply_bytes_max = -1;
    std::uint64_t auth_failures = 0;
    std::uint64_t sessions_expired = 0;
    bool has_space_for_writes = true;
    std::uint64_t writes_refused = 0;  // since the start, because the disk was full
    Millis uptime{0};
    std::uint64_t latency_ms_max_recent = 0;  // of the last second or two
    Counters counters;

    /// How much the state may still grow. nullopt: any.
    [[nodiscard]] std::optional<std::uint64_t> free_state_bytes() const {
        if (state_bytes_max == 0) return std::nullopt;
        return state_bytes < state_bytes_max ? state_bytes_max - state_bytes : 0;
    }
};

struct ConnectionStatus {
    ConnectionId connection;
    std::string address;  // without the port
    std::uint16_t port = 0;
    SessionId session = SessionId::kNone;
    std::size_t queued = 0;  // requests that wait
    Traffic traffic;
    wire::OpCode last_op = wire::OpCode::kNotification;  // kNotification: none yet
    WallTime established{};
    Millis timeout{0};
    std::int32_t last_xid = -1;
    Zxid zxid_last;
    Instant responded_last{};
    std::uint64_t latency_ms_last = 0;
    std::vector<std::string> identities{};  // the first few, such as "sasl:bob"; filled in by the Inspector
};

struct SessionsStatus {
    /// Sessions by the time (wall clock, in ms) at which they expire if their clients stay silent.
    std::map<std::int64_t, std::vector<SessionId>> by_expiry_ms;
    std::size_t with_ephemerals = 0;  // how many sessions have some
};

/// Sampled whenever the counter of the zxid is a multiple of 128; the last 1024 are kept.
using zab::DigestSample;

}  // namespace zabd::core
