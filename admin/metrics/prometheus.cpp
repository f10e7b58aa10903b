// GET /metrics, in Prometheus' text format.
#include "admin/ask.hpp"
#include "admin/audit/audit_log.hpp"
#include "admin/disk_facts.hpp"
#include "admin/metrics/stages.hpp"
#include "admin/services.hpp"
#include "server/monitor/metric_table.hpp"
#include "server/system/process.hpp"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <ctime>
#include <filesystem>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;

server::Distribution histogram_of(const StageCounts& counts) {
    constexpr std::uint64_t kMicrosPerSecond = 1'000'000;
    server::Distribution times{{counts.count, counts.sum_us}, kMicrosPerSecond};
    std::uint64_t below = 0;
    for (std::size_t bucket = 0; bucket < kStageBounds.size(); ++bucket) {
        below += counts.buckets[bucket];
        times.buckets.emplace_back(static_cast<double>(kStageBounds[bucket]) / kMicrosPerSecond, below);
    }
    return times;
}

server::ScrapeStats scrape_stats(const Services& services, core::NamespaceLoads namespaces) {
    server::ScrapeStats stats;
    for (std::size_t stage = 0; stage < kStages.size(); ++stage)
        stats.stages.emplace_back(kStages[stage], histogram_of(services.stages.counts(stage)));
    stats.namespaces = std::move(namespaces);
    stats.audit_records = services.audit.written_count();
    stats.audit_records_dropped = services.audit.dropped_count();
    stats.cpu_seconds = static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
    stats.resident_bytes = server::resident_bytes();
    return stats;
}

prometheus::MetricType prometheus_type(server::Metric::Type type) {
    switch (type) {
        case server::Metric::Type::kCounter: return prometheus::MetricType::Counter;
        case server::Metric::Type::kSummary: return prometheus::MetricType::Summary;
        case server::Metric::Type::kHistogram: return prometheus::MetricType::Histogram;
        default: return prometheus::MetricType::Gauge;
    }
}

/// The serializer reads only the part that belongs to the family's type.
prometheus::ClientMetric prometheus_series(const server::Metric::Series& series) {
    prometheus::ClientMetric out;
    for (const auto& [label, value] : series.labels) out.label.push_back({std::string(label), value});
    if (const auto* single = std::get_if<server::MetricValue>(&series.value)) {
        out.gauge.value = out.counter.value =
            std::visit([](auto number) { return static_cast<double>(number); }, single->held);
        return out;
    }
    const auto& [values, per_unit, quantiles, buckets] = std::get<server::Distribution>(series.value);
    out.summary.sample_count = out.histogram.sample_count = values.count;
    out.summary.sample_sum = out.histogram.sample_sum = static_cast<double>(values.sum) / static_cast<double>(per_unit);
    for (const auto& [rank, value] : quantiles) out.summary.quantile.push_back({rank, value});
    for (const auto& [bound, count] : buckets) out.histogram.bucket.push_back({count, bound});
    return out;
}

std::string prometheus_text(const server::Metrics& metrics) {
    std::vector<prometheus::MetricFamily> families;
    for (const auto& metric : metrics.all()) {
        if (!metric.in_prometheus || metric.series.empty()) continue;
        families.push_back({std::string(metric.name), std::string(metric.help), prometheus_type(metric.type), {}});
        for (const auto& series : metric.series) families.back().metric.push_back(prometheus_series(series));
    }
    return prometheus::TextSerializer().Serialize(families);
}

}  // namespace

asio::awaitable<http::Response> metrics_reply(Services& services) {
    auto query = [admits_anonymous = !services.config.requires_authentication()](server::QueryContext& context) {
        return context.core().inspect().namespace_loads(admits_anonymous);
    };
    auto namespaces = co_await ask(services.queries, query);
    const auto state = co_await state_of(services.queries);
    auto scrape = scrape_stats(services, std::move(namespaces));
    const auto disks = co_await services.disks.read();
    scrape.log_disk = disks.log.space;
    auto health = [](server::QueryContext& context) {
        return context.health(server::QueryContext::kFileCheckInterval);
    };
    scrape.health = co_await ask(services.queries, health);
    http::Response response;
    response.content_type = "text/plain; version=0.0.4; charset=utf-8";
    response.body = prometheus_text(server::metrics_of(state.status, state.stats, &scrape));
    co_return response;
}

void add_metric_routes(Router& router, Services& services) {
    router.add({"GET", "/metrics", AccessRole::kMonitor, [&services](const Call&) { return metrics_reply(services); }});
}

}  // namespace zabd::admin
