// GET /api/v1/history: the metrics history of the last hour and month, of this server or of all members.
#include "admin/api/at_parameter.hpp"
#include "admin/body.hpp"
#include "admin/member_queries.hpp"
#include "admin/metrics/sampler.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "storage/backup/recovery_target.hpp"

#include <boost/asio/awaitable.hpp>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

constexpr std::int64_t kMsPerSecond = 1000;
constexpr std::int64_t kNoValue = -1;
constexpr std::size_t kMemberRowsMax = TimeSeries::kSeconds;

/// Has either a fraction or a count. Members send a fraction in hundredths, which are enough for a chart.
struct Column {
    const char* name;
    float MetricsPoint::* fraction = nullptr;
    std::uint32_t MetricsPoint::* count = nullptr;

    [[nodiscard]] std::int64_t cell_of(const MetricsPoint& point) const {
        if (count != nullptr) return point.*count;
        return std::isnan(point.*fraction) ? kNoValue : std::llround(static_cast<double>(point.*fraction) * 100);
    }
    [[nodiscard]] json value_of(std::int64_t cell) const {
        if (cell == kNoValue) return nullptr;
        return count != nullptr ? json(cell) : json(static_cast<double>(cell) / 100);
    }
};
/// Part of the wire format of Topic::kHistory: other columns need a new topic.
constexpr Column kColumns[] = {
    {.name = "ops", .fraction = &MetricsPoint::ops},
    {.name = "latency_avg_ms", .fraction = &MetricsPoint::latency_avg_ms},
    {.name = "latency_max_ms", .fraction = &MetricsPoint::latency_max_ms},
    {.name = "sync_avg_us", .fraction = &MetricsPoint::sync_avg_us},
    {.name = "sync_max_us", .fraction = &MetricsPoint::sync_max_us},
    {.name = "outstanding", .count = &MetricsPoint::outstanding},
    {.name = "connections", .count = &MetricsPoint::connections},
    {.name = "nodes", .count = &MetricsPoint::nodes},
    {.name = "sessions", .count = &MetricsPoint::sessions},
    {.name = "watches", .count = &MetricsPoint::watches},
    {.name = "zxid_rate", .fraction = &MetricsPoint::zxid_rate},
};

struct RowUnit {
    const char* name;
    Interval interval;
    std::size_t max;
};
constexpr RowUnit kRowUnits[] = {{"seconds", Interval::kSecond, TimeSeries::kSeconds},
                                 {"minutes", Interval::kMinute, TimeSeries::kMinutes},
                                 {"hours", Interval::kHour, TimeSeries::kMinutes / 60}};

struct HistoryRequest {
    static constexpr Topic kTopic = Topic::kHistory;
    struct Answer {
        std::int64_t from_ms = 0;
        std::vector<std::int64_t> cells{};  // row after row

        static void fields(auto& self, auto&& visit) { visit(self.from_ms, self.cells); }
    };
    Interval interval = Interval::kSecond;
    std::int64_t rows = TimeSeries::kSeconds;
    WallTime until{std::numeric_limits<std::int64_t>::max()};  // each member stops at its newest sample

    static void fields(auto& self, auto&& visit) { visit(self.interval, self.rows, self.until); }
};

/// The default is all per-second rows. Larger counts are clamped to the number of rows kept.
HistoryRequest parse_history_request(const http::Request& request) {
    std::optional<HistoryRequest> wanted;
    for (const auto& [name, interval, max] : kRowUnits) {
        if (!request.parameter(name)) continue;
        const auto count = count_parameter(request, name, max, max);
        if (!count) throw BadRequest{std::string(name) + " must be a number from 1 to " + std::to_string(max)};
        if (wanted) throw BadRequest{"seconds, minutes and hours exclude each other"};
        wanted = HistoryRequest{.interval = interval, .rows = static_cast<std::int64_t>(*count)};
    }
    return wanted.value_or(HistoryRequest{});
}

asio::awaitable<HistoryRequest::Answer> answer_history(Services& services, HistoryRequest request) {
    const auto* unit = std::ranges::find(kRowUnits, request.interval, &RowUnit::interval);
    if (unit == std::end(kRowUnits) || request.rows < 1 || std::cmp_greater(request.rows, unit->max))
        throw BadRequest{"the time range is invalid"};
    const auto& newest = services.sampler.newest();
    const auto until_ms = std::to_underlying(std::min(request.until, newest ? newest->at : backup::wall_clock()));
    const auto points = services.sampler.history().rows(request.interval, static_cast<std::size_t>(request.rows),
                                                        until_ms / kMsPerSecond);
    HistoryRequest::Answer answer{.from_ms = points.empty() ? until_ms : points.front()->begin * kMsPerSecond};
    answer.cells.reserve(points.size() * std::size(kColumns));
    for (const auto& point : points)
        for (const auto& column : kColumns) answer.cells.push_back(point ? column.cell_of(*point) : kNoValue);
    co_return answer;
}

json member_history_json(ServerId server, const HistoryRequest::Answer& answer) {
    json rows = json::array();
    for (std::size_t cell = 0; cell + std::size(kColumns) <= answer.cells.size();) {
        json row = json::array();
        for (const auto& column : kColumns) row.push_back(column.value_of(answer.cells[cell++]));
        rows.push_back(std::move(row));
    }
    return {{"server", std::to_underlying(server)}, {"from_ms", answer.from_ms}, {"rows", std::move(rows)}};
}

asio::awaitable<http::Response> get_history(Services& services, Call call) {
    auto request = parse_history_request(call.request);
    request.until = parse_at_parameter(call.request.parameter("at")).value_or(request.until);
    const auto servers = services.members.select(call.request.parameter("servers"));
    if (servers.size() > 1 && std::cmp_greater(request.rows, kMemberRowsMax))
        throw BadRequest{"servers=all allows " + std::to_string(kMemberRowsMax) + " rows: ask for hours instead"};
    const auto gathered = co_await services.members.ask(servers, request);
    const auto self = services.members.self();
    auto body = member_history_json(self, gathered.answers.at(self));
    body["interval_ms"] = std::to_underlying(request.interval) * kMsPerSecond;
    for (const auto& column : kColumns) body["columns"].push_back(column.name);
    for (const auto& [server, answer] : gathered.answers)
        if (server != self) body["others"].push_back(member_history_json(server, answer));
    put_missing(body, gathered.missing);
    co_return json_reply(body);
}

}  // namespace

void add_history_routes(Router& router, Services& services) {
    services.members.serve<HistoryRequest>(
        [&services](HistoryRequest request) { return answer_history(services, request); });
    router.add_list(kPageWorkBytes, {"GET", "/api/v1/history", AccessRole::kMonitor,
                                     [&services](Call call) { return get_history(services, std::move(call)); }});
}

}  // namespace zabd::admin
