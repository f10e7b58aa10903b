// The table of all metrics. It feeds the word mntr, /commands and /metrics.
//
// Format    Names are ZooKeeper's for metrics of the same meaning, with times in ms; process_... as is usual in
//           Prometheus; zabd_... in base units for all others.
//           Types are ZooKeeper's, so some gauges only rise.
// Use       New rows need a mover in tests/e2e/test_metric_movers.py.
// Effects   None. The metrics depend only on the arguments.
#pragma once

#include "core/inspect/load_stats.hpp"
#include "server/monitor/four_letter_words.hpp"
#include "server/monitor/metric.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::server {

/// Values that only /metrics shows, because the HTTP endpoint owns them or the core thread must not wait for them.
struct ScrapeStats {
    std::vector<std::pair<std::string_view, Distribution>> stages;
    core::NamespaceLoads namespaces;
    std::uint64_t audit_records = 0;
    std::uint64_t audit_records_dropped = 0;
    std::optional<std::filesystem::space_info> log_disk;
    double cpu_seconds = 0;
    std::uint64_t resident_bytes = 0;
    wire::HealthRecord health;
};

[[nodiscard]] Metrics metrics_of(const core::Status& status, const ServerStats& stats,
                                 const ScrapeStats* scrape = nullptr);

}  // namespace zabd::server
