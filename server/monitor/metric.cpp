#include "server/monitor/metric.hpp"

#include "server/monitor/formatting.hpp"

#include <cmath>

namespace zabd::server {
namespace {

void flatten_single(std::string_view metric, const Metric::Series& series, std::vector<FlatMetric>& out) {
    constexpr std::string_view kTotal = "_total";
    if (metric.ends_with(kTotal)) metric.remove_suffix(kTotal.size());
    auto& line = out.emplace_back();
    line.name = metric;
    for (const auto& [label, value] : series.labels) line.name.append("_").append(value);
    if (const auto* text = std::get_if<std::string>(&series.value)) {
        line.value = *text;
        return;
    }
    std::visit([&](auto number) { line.value = number; }, std::get<MetricValue>(series.value).held);
    if (auto* fraction = std::get_if<double>(&line.value)) *fraction = std::round(*fraction * 1e4) / 1e4;
}

void flatten_summary(std::string_view metric, const Metric::Series& series, std::vector<FlatMetric>& out) {
    std::string name;
    for (const auto& [label, value] : series.labels) name.append(value).append("_");
    name += metric;
    const auto part = [&](std::string_view prefix) -> auto& {
        out.emplace_back().name.append(prefix).append(name);
        return out.back().value;
    };
    const auto& [values, per_unit, quantiles, buckets] = std::get<Distribution>(series.value);
    part("avg_") = average(values.sum, values.count * per_unit);
    part("min_") = values.min / per_unit;
    part("max_") = values.max / per_unit;
    part("cnt_") = values.count;
    part("sum_") = values.sum / per_unit;
}

}  // namespace

Metric& Metric::add(MetricLabels labels, MetricValue value) {
    series.emplace_back(Series{std::move(labels), value});
    return *this;
}

Metric& Metric::add(MetricLabels labels, Distribution values) {
    series.emplace_back(Series{std::move(labels), std::move(values)});
    return *this;
}

void Metrics::text(std::string_view name, std::string_view value) {
    auto& metric = family(name, Metric::Type::kText, {});
    metric.series.emplace_back(Metric::Series{{}, std::string(value)});
    metric.only_flat();
}

Metric& Metrics::gauge(std::string_view name, MetricValue value, std::string_view help) {
    return family(name, Metric::Type::kGauge, help).add({}, value);
}

Metric& Metrics::counter(std::string_view name, MetricValue value, std::string_view help) {
    return family(name, Metric::Type::kCounter, help).add({}, value);
}

Metric& Metrics::summary(std::string_view name, const Summary& values, std::string_view help, std::uint64_t per_unit) {
    return family(name, Metric::Type::kSummary, help).add({}, Distribution{values, per_unit});
}

Metric& Metrics::family(std::string_view name, Metric::Type type, std::string_view help) {
    return all_.emplace_back(Metric{name, help, type});
}

std::vector<FlatMetric> Metrics::flat() const {
    std::vector<FlatMetric> lines;
    for (const bool summaries : {false, true}) {
        const auto flatten = summaries ? flatten_summary : flatten_single;
        for (const auto& metric : all_) {
            if (!metric.in_flat || (metric.type >= Metric::Type::kSummary) != summaries) continue;
            for (const auto& series : metric.series) flatten(metric.name, series, lines);
        }
    }
    return lines;
}

}  // namespace zabd::server
