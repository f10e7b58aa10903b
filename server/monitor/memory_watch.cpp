#include "server/monitor/memory_watch.hpp"

#include "server/process.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace zabd::server {

MemoryWatch::MemoryWatch(const Config& config) : budget_(memory_budget(config, memory_limit())) {}

void MemoryWatch::log_limit() const {
    spdlog::info("memory limit_mib={} tree_mib={} from {}", limit_bytes() >> 20, budget_.state >> 20,
                 budget_.limit.source);
}

void MemoryWatch::check(RecurringLog& log) const {
    const auto used = private_bytes();
    if (used < limit_bytes() / 20 * 19) return;
    log.warn(Recurring::kOverMemory, "", [&] {
        return fmt::format("the process takes {} MiB of memory, and its limit is {} (from {}). The system may end it",
                           used >> 20, limit_bytes() >> 20, budget_.limit.source);
    });
}

}  // namespace zabd::server
