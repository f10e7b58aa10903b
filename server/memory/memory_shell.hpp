// Measures the process's memory for the account (memory_account.hpp), and applies the result: it passes the new limits
// to the core and the client port, and starts compactions of the tree.
//
// Threads   MemoryShell is for the core thread only.
#pragma once

#include "config/budgets.hpp"
#include "net/client_server.hpp"
#include "server/feed/core_driver.hpp"
#include "server/memory/memory_account.hpp"
#include "server/monitor/rate_limited_log.hpp"

#include <chrono>

namespace zabd::server {

/// Thread-safe: takes a fresh measurement.
[[nodiscard]] MemoryAccount measured_account(const config::MemoryLimit& limit);

class MemoryShell {
public:
    /// `core` and `log` outlive this.
    MemoryShell(const config::Config& config, CoreDriver& core, RateLimitedLog& log);

    [[nodiscard]] const config::MemoryBudget& budget() const { return budget_; }
    [[nodiscard]] const MemoryAccount& account() const { return account_; }
    /// What the checkpoint may borrow for a larger batch.
    [[nodiscard]] std::uint64_t spare_bytes() const;
    void log_limit() const;
    /// Whether a second process of this size plus `bytes_more` fits the limit and the machine without backpressure.
    [[nodiscard]] bool fits_twice(std::uint64_t bytes_more) const;
    /// From now on the memory of `process` counts as held too. 0: of none.
    void share_limit_with(pid_t process) { other_process_ = process; }

    /// Call it before each batch ends.
    void measure_if_due(net::ClientServer& clients);
    /// A compaction is under way, and needs calls of compact_slice().
    [[nodiscard]] bool has_work() const { return compacting_; }
    void compact_slice();
    void on_compacted();

private:
    void measure(std::uint64_t socket_bytes);

    config::MemoryBudget budget_;
    MemoryAccount account_;
    CoreDriver& core_;
    RateLimitedLog& log_;
    std::chrono::steady_clock::time_point due_;
    pid_t other_process_ = 0;
    bool compacting_ = false;
};

}  // namespace zabd::server
