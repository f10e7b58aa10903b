// Lengths of the queues on a request's way, and the times spent in them. Since the start; times in ms.
#pragma once

#include "base/summary.hpp"

#include <array>
#include <cstdint>

namespace zabd::core {

struct QueueStats {
    // For each request.
    Summary held;               // requests that wait for admission, when one joins them
    Summary write_admission;    // from a write's arrival until it is proposed or forwarded
    Summary session_queue;      // a session's unanswered requests, when one joins them
    Summary read_wait;          // of a read behind a write or a sync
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

}  // namespace zabd::core
