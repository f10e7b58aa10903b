// The data model of metrics, and their flat form, which mntr and /commands show. metric_table.cpp lists the metrics.
//
// Format    In the flat form, a name loses the suffix "_total". Values of labels follow it, as in
//           zabd_limit_hits_memory. A summary becomes avg_NAME, min_NAME, max_NAME, cnt_NAME and sum_NAME, with labels
//           before NAME, as in ZooKeeper.
// Order     Summaries come last in the flat form, because collectd reads only the first 4096 bytes of mntr.
#pragma once

#include "base/summary.hpp"

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace zabd::server {

struct Distribution {
    Summary values;
    std::uint64_t per_unit = 1;                               // 1000: measured in us, shown in ms
    std::vector<std::pair<double, double>> quantiles{};       // of a summary: rank and value
    std::vector<std::pair<double, std::uint64_t>> buckets{};  // of a histogram: upper bound and cumulative count
};

struct MetricValue {
    MetricValue(std::signed_integral auto number) : held(static_cast<std::int64_t>(number)) {}
    MetricValue(std::unsigned_integral auto number) : held(static_cast<std::uint64_t>(number)) {}
    MetricValue(double number) : held(number) {}

    std::variant<std::int64_t, std::uint64_t, double> held;
};

using MetricLabels = std::vector<std::pair<std::string_view, std::string>>;

struct Metric {
    enum class Type : std::uint8_t { kText, kGauge, kCounter, kSummary, kHistogram };
    struct Series {
        MetricLabels labels;
        std::variant<MetricValue, Distribution, std::string> value;
    };

    Metric& add(MetricLabels labels, MetricValue value);
    Metric& add(MetricLabels labels, Distribution values);
    void only_flat() { in_prometheus = false; }
    void only_prometheus() { in_flat = false; }

    std::string_view name;
    std::string_view help;
    Type type = Type::kGauge;
    std::vector<Series> series{};  // without any, the metric is not shown
    bool in_flat = true;
    bool in_prometheus = true;
};

/// A line of mntr, without the prefix "zk_". Fractions have at most four decimals.
struct FlatMetric {
    std::string name;
    std::variant<std::int64_t, std::uint64_t, double, std::string> value;
};

/// Names and help texts must outlive this. A returned reference is valid until the next metric is added.
class Metrics {
public:
    /// Only in the flat form.
    void text(std::string_view name, std::string_view value);
    Metric& gauge(std::string_view name, MetricValue value, std::string_view help);
    Metric& counter(std::string_view name, MetricValue value, std::string_view help);
    /// `per_unit`: see Distribution.
    Metric& summary(std::string_view name, const Summary& values, std::string_view help, std::uint64_t per_unit = 1);
    /// For a metric with labels: call add() on it for each series.
    Metric& family(std::string_view name, Metric::Type type, std::string_view help);

    [[nodiscard]] const std::vector<Metric>& all() const { return all_; }
    [[nodiscard]] std::vector<FlatMetric> flat() const;

private:
    std::vector<Metric> all_;
};

}  // namespace zabd::server
