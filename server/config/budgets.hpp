// How the process's memory and file descriptors are divided, so that no part can take what another one needs.
//
// Pure      the limits of the process are arguments (server/process.hpp finds them).
#pragma once

#include "server/config/config.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace zabd::server {

inline constexpr std::uint64_t kMiB = 1 << 20;

struct MemoryLimit {
    std::uint64_t bytes = 0;
    std::string source;  // for the log, such as "cgroup"
};

/// In bytes: the bounds that must not vary, as other members or clients rely on them, and those of two caches. All
/// other bounds follow what is free (server/memory_account.hpp).
struct MemoryBudget {
    MemoryLimit limit;
    std::uint64_t state = 0;    // tree, ACLs and sessions
    std::uint64_t watches = 0;  // they may also take what the state leaves
    std::uint64_t window = 0;   // records for learners that lag a little
    storage::CheckpointTriggers checkpoint;
};
/// `found` counts unless the configuration has a limit.
[[nodiscard]] MemoryBudget memory_budget(const Config& config, const MemoryLimit& found);

/// What is not listed is left to the log, the checkpoint and the rest of the server.
struct DescriptorBudget {
    std::size_t clients = 0;             // with their TLS handshakes
    std::size_t admin_port = 0;          // likewise
    std::size_t metrics_port = 0;        // each of the two
    std::size_t unidentified_peers = 0;  // connections at the members' ports in each stage before they are known
    unsigned handshake_threads = 0;      // for clients' TLS, at most
    std::size_t lookups = 0;             // names that are queried at a time
    bool overcommitted = false;          // the limit is too low for the smallest shares
};
/// `io_thread_count` affects only `clients`, from which the io_uring instances of these threads are deducted.
[[nodiscard]] DescriptorBudget descriptor_budget(const Config& config, std::size_t limit,
                                                 std::size_t io_thread_count = 0);

}  // namespace zabd::server
