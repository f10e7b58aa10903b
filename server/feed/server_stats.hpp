// The metrics of a server's shells. The counters of the log, the checkpoint and the network are embedded whole, so a
// new one needs no change here. metric_table.cpp gives them their names.
#pragma once

#include "base/limit.hpp"
#include "core/inspect/inspect.hpp"
#include "net/client_server.hpp"
#include "net/tls/endpoint.hpp"
#include "server/feed/stage_sampler.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "storage/log/log.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace zabd::server {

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
    Millis checkpoint{0};       // time to read the checkpoint
    Millis log{0};              // time to read and apply the log after the checkpoint
    std::uint64_t records = 0;  // read from the log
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
    std::int64_t failing_ms = 0;  // since the first of the failures that still last
    std::string cause{};          // of the last one; everybody may read it
};

using LimitHits = std::array<std::uint64_t, kLimitNames.size()>;  // by Limit

/// When each member last sent a frame on its election link. nullopt: not since this server's start, or it is ZooKeeper,
/// which is silent there between elections.
using MembersHeard = std::map<ServerId, std::optional<WallTime>>;

/// Metrics of the process and its storage. Those of the replicated state are in core::Status.
struct ServerStats {
    std::uint64_t words_received = 0;  // since start or srst
    std::uint64_t words_sent = 0;
    std::uint64_t bytes_received = 0;  // from clients, since start
    net::ConnectionStats connections{};
    tls::HandshakeCounts handshakes{};  // with clients
    bool io_uring = false;              // is in use for client sockets
    storage::CheckpointStats checkpoint{};
    storage::Log::Stats log{};
    std::uint64_t slow_syncs = 0;    // approximately: those that took longer than Config::slow_sync
    Zxid zxid_durable{};             // in the log
    Zxid zxid_checkpointed{};        // of the checkpoint on disk
    std::int64_t checkpoint_at = 0;  // wall ms: when it was written; 0: there is none
    bool disk_full = false;          // writes are refused when the log's preallocated space is used up
    std::optional<ArchiveStats> archive{};
    IntegrityStats checks{};
    Recovery recovery{};
    StepTimes steps{};
    std::size_t voters = 1;
    std::vector<zab::LearnerStatus> learners{};
    MembersHeard members_heard{};
    std::set<ServerId> plaintext_members{};  // see MemberMessages
    std::string wanted_members_objection{};  // see admin::WantedMembers
    ProposalSizes proposals{};
    Millis time_in_role{0};              // since this server became leader, follower, ...
    LimitHits limit_hits{};              // since start
    std::uint64_t memory_bytes_max = 0;  // of the process
    std::uint64_t memory_bytes = 0;      // this and the next: see MemoryAccount
    std::uint64_t memory_waste_bytes = 0;
    std::uint64_t longest_turn_cpu_us = 0;  // since start or srst; see turn_meter.hpp
    std::uint64_t http_connections = 0;
    std::uint64_t http_waiting_requests = 0;
    std::uint64_t descriptors_open = 0;
    std::uint64_t descriptors_max = 0;
    std::uint64_t server_log_lines_dropped = 0;      // since start
    std::map<std::string, tls::Status> tls_ports{};  // by the kind of port
};

}  // namespace zabd::server
