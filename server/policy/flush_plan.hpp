// Decides what leaves the server when the outputs of a batch are executed. Shells and the simulator execute the plan:
// first the log, then the clients and the peers.
//
// The leader's commit delay holds its PROPOSALs too, so learners get its batches and need no delay of their own. A
// COMMIT goes at once, because the clients for which the batch waits may be waiting for it.
#pragma once

#include <cstddef>

namespace zabd::server {

struct BatchFacts {
    std::size_t outstanding = 0;  // requests of this server's clients
    std::size_t unflushed = 0;    // records that the log has not been told to write
    bool delayed = false;         // they wait for more (storage::CommitDelay); never on a learner
    bool committed = false;       // a transaction was applied since the last plan
};

struct FlushPlan {
    bool log = false;
    bool peers = false;
    bool clients_first = false;  // else after the peers

    friend bool operator==(const FlushPlan&, const FlushPlan&) = default;
};

[[nodiscard]] constexpr FlushPlan plan_flush(const BatchFacts& batch) {
    return {.log = batch.unflushed != 0 && !batch.delayed,
            .peers = batch.committed || !batch.delayed,
            // Sending to a peer may wake a process that takes this thread's CPU, so a lone client comes first.
            .clients_first = batch.outstanding <= 1};
}

}  // namespace zabd::server
