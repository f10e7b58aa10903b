// Tells the operator which memory limit the server goes by, and warns if the process takes more nevertheless. The
// kernel ends a process at its cgroup's limit without a word, so this warning is the only explanation that there will
// be.
#pragma once

#include "server/config/budgets.hpp"
#include "server/monitor/recurring_log.hpp"

#include <cstdint>

namespace zabd::server {

class MemoryWatch {
public:
    explicit MemoryWatch(const Config& config);

    [[nodiscard]] const MemoryBudget& budget() const { return budget_; }
    [[nodiscard]] std::uint64_t limit_bytes() const { return budget_.limit.bytes; }
    void log_limit() const;
    /// Call it about every tick.
    void check(RecurringLog& log) const;

private:
    MemoryBudget budget_;
};

}  // namespace zabd::server
