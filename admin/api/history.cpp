// GET /api/v1/history: figures of the last hour and month.
#include "admin/api/moments.hpp"
#include "admin/body.hpp"
#include "admin/figures/sampler.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "backup/moment.hpp"

#include <boost/asio/awaitable.hpp>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <optional>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

constexpr std::int64_t kMsPerSecond = 1000;

/// Two decimals are enough for a chart.
json rounded(float value) {
    return std::isnan(value) ? json() : json(std::round(static_cast<double>(value) * 100) / 100);
}

struct Column {
    const char* name;
    json (*value)(const FigurePoint& point);
};
constexpr Column kColumns[] = {
    {"ops", [](const FigurePoint& point) { return rounded(point.ops); }},
    {"latency_avg_ms", [](const FigurePoint& point) { return rounded(point.latency_avg_ms); }},
    {"latency_max_ms", [](const FigurePoint& point) { return rounded(point.latency_max_ms); }},
    {"sync_avg_us", [](const FigurePoint& point) { return rounded(point.sync_avg_us); }},
    {"sync_max_us", [](const FigurePoint& point) { return rounded(point.sync_max_us); }},
    {"outstanding", [](const FigurePoint& point) { return json(point.outstanding); }},
    {"connections", [](const FigurePoint& point) { return json(point.connections); }},
    {"nodes", [](const FigurePoint& point) { return json(point.nodes); }},
    {"sessions", [](const FigurePoint& point) { return json(point.sessions); }},
    {"watches", [](const FigurePoint& point) { return json(point.watches); }},
    {"zxid_rate", [](const FigurePoint& point) { return rounded(point.zxid_rate); }},
};

struct Wanted {
    Interval interval;
    std::size_t count;
};

/// Without a parameter, all seconds. Larger numbers than there are rows give all rows.
Wanted wanted_rows(const http::Request& request) {
    struct Unit {
        const char* name;
        Interval interval;
        std::size_t max;
    };
    constexpr Unit kUnits[] = {{"seconds", Interval::kSecond, PastFigures::kSeconds},
                               {"minutes", Interval::kMinute, PastFigures::kMinutes},
                               {"hours", Interval::kHour, PastFigures::kMinutes / 60}};
    std::optional<Wanted> wanted;
    for (const auto& [name, interval, max] : kUnits) {
        if (!request.parameter(name)) continue;
        const auto count = count_in(request, name, max, max);
        if (!count) throw BadRequest{std::string(name) + " must be a number from 1 to " + std::to_string(max)};
        if (wanted) throw BadRequest{"seconds, minutes and hours exclude each other"};
        wanted = {interval, *count};
    }
    return wanted.value_or(Wanted{Interval::kSecond, PastFigures::kSeconds});
}

asio::awaitable<http::Response> get_history(Services& services, Call call) {
    const auto& request = call.request;
    const auto wanted = wanted_rows(request);
    const auto& newest = services.sampler.newest();
    const auto end = newest ? newest->at : backup::wall_clock();
    const auto until = std::min(moment_in(request.parameter("at")).value_or(end), end);
    const auto points =
        services.sampler.figures().rows(wanted.interval, wanted.count, static_cast<std::int64_t>(until) / kMsPerSecond);
    json columns = json::array();
    for (const auto& column : kColumns) columns.push_back(column.name);
    json rows = json::array();
    for (const auto& point : points) {
        json row = json::array();
        for (const auto& column : kColumns) row.push_back(point ? column.value(*point) : json());
        rows.push_back(std::move(row));
    }
    json body;
    body["interval_ms"] = std::to_underlying(wanted.interval) * kMsPerSecond;
    body["from_ms"] = points.empty() ? static_cast<std::int64_t>(until) : points.front()->begin * kMsPerSecond;
    body["columns"] = std::move(columns);
    body["rows"] = std::move(rows);
    co_return json_reply(body);
}

}  // namespace

void add_history_routes(Router& router, Services& services) {
    router.add_list(kPageWorkBytes, {"GET", "/api/v1/history", AccessRole::kReader,
                                     [&services](Call call) { return get_history(services, std::move(call)); }});
}

}  // namespace zabd::admin
