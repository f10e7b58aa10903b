// The answers to the four-letter words, in ZooKeeper's text formats, so that existing monitoring tools can parse them.
//
// Pure      The texts depend only on the arguments.
// Counts    ZooKeeper's tree has a second root, with an empty path. The texts count it too, so their node counts are
//           higher by one than the core's, and equal to those of a ZooKeeper server with the same content.
// Units     times in ms, dates in UTC.
#pragma once

#include "base/limit.hpp"
#include "core/inspect/inspect.hpp"
#include "core/status.hpp"
#include "server/config/config.hpp"
#include "server/monitor/stage_sampler.hpp"
#include "wire/health_record.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::server {

/// Length in bytes of the argument that follows the word. nullopt: there is no such word.
[[nodiscard]] std::optional<std::size_t> word_argument_bytes(std::string_view word);
/// Whether the configuration allows the word. srvr, admn and hlth are always allowed, and "*" allows all words.
[[nodiscard]] bool word_enabled(std::string_view word, const std::set<std::string>& enabled);
[[nodiscard]] std::string not_enabled_text(std::string_view word);
/// False for most words while this server serves no requests, as during an election. Answer not_serving_text() then.
[[nodiscard]] bool word_answerable(std::string_view word, const core::Status& status);
[[nodiscard]] std::string not_serving_text();

/// In bytes. -1: there was no proposal.
struct ProposalSizes {
    std::int64_t last = -1;
    std::int64_t min = -1;
    std::int64_t max = -1;
    void add(std::int64_t bytes) {
        last = bytes;
        min = min < 0 ? bytes : std::min(min, bytes);
        max = std::max(max, bytes);
    }
};

/// What the server read at its start.
struct Recovery {
    milliseconds checkpoint{0};  // time to read the checkpoint
    milliseconds log{0};         // time to read and apply the log after the checkpoint
    std::uint64_t records = 0;   // read from the log
};

struct IntegrityStats {
    std::uint64_t scrubs = 0;
    bool corrupt = false;
    std::uint64_t repairs = 0;
};

struct ArchiveStats {
    std::int64_t lag_ms = 0;        // since the archive was last up to date
    std::int64_t base_time_ms = 0;  // 0: there is no base backup yet
    std::uint64_t failures = 0;
    std::uint64_t gaps = 0;
};

using LimitHits = std::array<std::uint64_t, kLimitNames.size()>;  // by Limit

/// Metrics of the process and its storage. Those of the replicated state are in core::Status.
struct ServerStats {
    std::uint64_t words_received = 0;  // since start or srst
    std::uint64_t words_sent = 0;
    std::uint64_t bytes_received = 0;        // from clients, since start
    std::uint64_t connections_rejected = 0;  // because of a limit
    std::uint64_t connections_expired = 0;   // closed because they asked for no session in time
    bool connections_full = false;           // the next one would be refused
    std::uint64_t tls_handshakes = 0;        // in progress
    std::uint64_t plaintext_local = 0;       // connections from loopback, since start
    std::uint64_t plaintext_remote = 0;
    std::size_t io_threads = 0;
    std::uint64_t transfers_offloaded = 0;
    bool io_uring = false;  // is in use for client sockets
    std::uint64_t checkpoint_bytes = 0;
    Summary checkpoint_write_ms{};  // per batch
    std::uint64_t log_bytes = 0;
    std::uint64_t syncs = 0;  // of the log
    Summary sync_records{};
    std::uint64_t sync_us_sum = 0;
    std::uint64_t sync_us_min = 0;
    std::uint64_t sync_us_max = 0;
    std::uint64_t sync_us_max_recent = 0;  // within the last second or two
    std::uint64_t sync_us_now = 0;         // how long the running fsync has taken so far; 0: none is running
    std::uint64_t slow_syncs = 0;          // approximately: those that took longer than Config::slow_sync
    Zxid zxid_durable{};                   // in the log
    Zxid zxid_checkpointed{};              // of the checkpoint on disk
    std::int64_t checkpoint_at = 0;        // wall ms: when it was written; 0: there is none
    bool disk_full = false;                // writes are refused when the log's preallocated space is used up
    std::optional<ArchiveStats> archive{};
    IntegrityStats checks{};
    Recovery recovery{};
    StepTimes steps{};
    std::size_t voters = 1;
    std::vector<zab::LearnerStatus> learners{};
    ProposalSizes proposals{};
    milliseconds time_in_role{0};        // since this server became leader, follower, ...
    LimitHits limit_hits{};              // since start
    std::uint64_t memory_bytes_max = 0;  // of the process
    std::uint64_t memory_bytes = 0;      // this and the next: see MemoryAccount
    std::uint64_t memory_waste_bytes = 0;
    std::uint64_t longest_turn_cpu_us = 0;  // since start or srst; see turn_meter.hpp
    std::uint64_t descriptors_open = 0;
    std::uint64_t descriptors_max = 0;
    std::uint64_t server_log_lines_dropped = 0;                             // since start
    std::map<std::string, std::chrono::sys_seconds> certificates_expire{};  // by the kind of port
    std::uint64_t tls_handshakes_full = 0;
    std::uint64_t tls_handshakes_resumed = 0;
};

struct Environment {
    std::string host_name, os_name, os_arch, os_version, user_name, user_home, user_dir;
    std::uint64_t memory_free_mb = 0, memory_max_mb = 0, memory_total_mb = 0;
};

/// `self`: the id of a member of an ensemble. It makes a last line that ZooKeeper does not have, so that other members
/// can tell who answers; the whitelist may forbid `conf`, which has the id too.
[[nodiscard]] std::string srvr_text(const core::Status& status, const ServerStats& stats,
                                    std::optional<ServerId> self = std::nullopt);
/// zabd's own four-letter word: the answer to srvr, and the health record.
[[nodiscard]] std::string hlth_text(const core::Status& status, const ServerStats& stats,
                                    const wire::HealthRecord& health);
/// An answer with a line for each connection.
struct ConnectionsText {
    std::string begin;
    std::string end;
    /// The connection that sent the word. Its line counts the word as a received packet, and shows [0] instead of [1],
    /// because the server no longer reads from it.
    ConnectionId asker = ConnectionId::kNone;
    bool with_sessions = false;

    [[nodiscard]] std::string lines(const std::vector<core::ConnectionStatus>& connections) const;
    [[nodiscard]] std::string full_text(const std::vector<core::ConnectionStatus>& all) const {
        return begin + lines(all) + end;
    }
};
[[nodiscard]] ConnectionsText stat_text(const core::Status& status, const ServerStats& stats, ConnectionId asker);
[[nodiscard]] ConnectionsText cons_text(ConnectionId asker);
[[nodiscard]] std::string mntr_text(const core::Status& status, const ServerStats& stats);
/// zabd's own four-letter word, by which zabctl finds the HTTP endpoint. `port`: where that listens; 0: it does not.
[[nodiscard]] std::string admn_text(const AdminConfig& admin, std::uint16_t port);
[[nodiscard]] std::string isro_text(const core::Status& status);
[[nodiscard]] std::string conf_text(const Config& config, const ServerStats& stats);
[[nodiscard]] std::string envi_text(const Environment& environment);
[[nodiscard]] std::string dirs_text(const ServerStats& stats);
/// dump has three parts: this, the ephemerals as by_session_text(), and dump_end_text().
[[nodiscard]] std::string dump_begin_text(const core::SessionsStatus& sessions);
/// `sessionless_timeout`: how long a connection may stay open without a session.
[[nodiscard]] std::string dump_end_text(const core::SessionsStatus& sessions,
                                        const std::vector<core::ConnectionStatus>& connections,
                                        milliseconds sessionless_timeout);
[[nodiscard]] std::string wchs_text(const znode::Watches::DataCounts& watches);
/// A slice of wchc, or of dump, whose headings end with a colon. `last`: the session of the previous slice's last
/// entry, and then of this one's.
[[nodiscard]] std::string by_session_text(const core::SessionPaths& slice, std::string_view heading_end,
                                          SessionId& last);
/// A slice of wchp.
[[nodiscard]] std::string by_path_text(const core::PathSessions& slice);
[[nodiscard]] std::string hash_text(const std::vector<core::DigestSample>& samples);

}  // namespace zabd::server
