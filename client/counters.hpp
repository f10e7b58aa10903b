// The client's metrics: monotonic counters since its construction.
#pragma once

#include <atomic>
#include <cstdint>

namespace zabd::client {

struct Counters {
    std::uint64_t connections = 0;          // TCP connections that were established
    std::uint64_t connections_refused = 0;  // failed attempts: unknown host name, closed port, no answer in time
    std::uint64_t connections_lost = 0;     // established connections that ended, those without a session included
    std::uint64_t sessions_lost = 0;
    std::uint64_t requests = 0;           // calls of operations, those of recipes included
    std::uint64_t answers = 0;            // replies, the server's errors included
    std::uint64_t requests_repeated = 0;  // reads that were retried on another connection
    std::uint64_t events = 0;             // watch events
    std::uint64_t bytes_sent = 0;
    std::uint64_t bytes_received = 0;
    std::uint64_t identities = 0;  // calls of add_auth
};

/// A counter that one thread at a time increments and any thread may read.
class Count {
public:
    void add(std::uint64_t more = 1) { value_.store(get() + more, std::memory_order_relaxed); }
    [[nodiscard]] std::uint64_t get() const { return value_.load(std::memory_order_relaxed); }

private:
    std::atomic<std::uint64_t> value_ = 0;
};

}  // namespace zabd::client
