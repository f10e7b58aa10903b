// How the process's memory and file descriptors are divided, so that no part can take what another one needs.
//
// Effects   none. The limits of the process are arguments (server/system/process.hpp finds them).
#pragma once

#include "config/config.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace zabd::config {

inline constexpr std::uint64_t kMiB = 1 << 20;

struct MemoryLimit {
    std::uint64_t bytes = 0;
    std::string source;  // for the log, such as "cgroup"
};

/// The fixed part of the memory budget, in bytes: the limits that other members or clients rely on, and those of two
/// caches. All other limits adapt to the free memory (server/memory/memory_account.hpp).
struct MemoryBudget {
    MemoryLimit limit;
    std::uint64_t state = 0;    // tree, ACLs and sessions
    std::uint64_t watches = 0;  // watches may also use the unused share of the state
    std::uint64_t window = 0;   // records for learners that lag a little
    storage::CheckpointTriggers checkpoint;
};
/// `found` is the system's limit. zabd.memoryMaxMiB overrides it.
[[nodiscard]] MemoryBudget memory_budget(const Config& config, const MemoryLimit& found);

/// Descriptors that are not listed here are left for the transaction log, the checkpoint and the rest of the server.
struct DescriptorBudget {
    std::size_t clients = 0;             // with their TLS handshakes
    std::size_t admin_port = 0;          // likewise
    std::size_t team_port = 0;           // likewise
    std::size_t metrics_port = 0;        // each of the two
    std::size_t unidentified_peers = 0;  // connections at the members' ports, per stage of the handshake
    unsigned handshake_threads = 0;      // for clients' TLS, at most
    std::size_t lookups = 0;             // names that are queried at a time
    bool overcommitted = false;          // the limit is too low for the smallest shares
};
/// `io_thread_count` affects only `clients`, from which the io_uring instances of these threads are deducted.
[[nodiscard]] DescriptorBudget descriptor_budget(const Config& config, std::size_t limit,
                                                 std::size_t io_thread_count = 0);

}  // namespace zabd::config
