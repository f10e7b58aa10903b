// GET /api/v1/history: figures of the last hour and month, of this server or of all members.
#include "admin/api/moments.hpp"
#include "admin/body.hpp"
#include "admin/figures/sampler.hpp"
#include "admin/member_queries.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "backup/moment.hpp"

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
constexpr std::int64_t kNoFigure = -1;
constexpr std::size_t kMemberRowsMax = PastFigures::kSeconds;

/// Has either a fraction or a count. Members send a fraction in hundredths, which are enough for a chart.
struct Column {
    const char* name;
    float FigurePoint::* fraction = nullptr;
    std::uint32_t FigurePoint::* count = nullptr;

    [[nodiscard]] std::int64_t cell_of(const FigurePoint& point) const {
        if (count != nullptr) return point.*count;
        return std::isnan(point.*fraction) ? kNoFigure : std::llround(static_cast<double>(point.*fraction) * 100);
    }
    [[nodiscard]] json value_of(std::int64_t cell) const {
        if (cell == kNoFigure) return nullptr;
        return count != nullptr ? json(cell) : json(static_cast<double>(cell) / 100);
    }
};
/// Part of the answer to Topic::kHistory: other columns need another topic.
constexpr Column kColumns[] = {
    {.name = "ops", .fraction = &FigurePoint::ops},
    {.name = "latency_avg_ms", .fraction = &FigurePoint::latency_avg_ms},
    {.name = "latency_max_ms", .fraction = &FigurePoint::latency_max_ms},
    {.name = "sync_avg_us", .fraction = &FigurePoint::sync_avg_us},
    {.name = "sync_max_us", .fraction = &FigurePoint::sync_max_us},
    {.name = "outstanding", .count = &FigurePoint::outstanding},
    {.name = "connections", .count = &FigurePoint::connections},
    {.name = "nodes", .count = &FigurePoint::nodes},
    {.name = "sessions", .count = &FigurePoint::sessions},
    {.name = "watches", .count = &FigurePoint::watches},
    {.name = "zxid_rate", .fraction = &FigurePoint::zxid_rate},
};

struct RowUnit {
    const char* name;
    Interval interval;
    std::size_t max;
};
constexpr RowUnit kRowUnits[] = {{"seconds", Interval::kSecond, PastFigures::kSeconds},
                                 {"minutes", Interval::kMinute, PastFigures::kMinutes},
                                 {"hours", Interval::kHour, PastFigures::kMinutes / 60}};

struct HistoryQuestion {
    static constexpr Topic kTopic = Topic::kHistory;
    struct Answer {
        std::int64_t from_ms = 0;
        std::vector<std::int64_t> cells{};  // row after row

        static void fields(auto& self, auto&& visit) { visit(self.from_ms, self.cells); }
    };
    Interval interval = Interval::kSecond;
    std::int64_t rows = PastFigures::kSeconds;
    WallTime until{std::numeric_limits<std::int64_t>::max()};  // each member stops at its newest sample

    static void fields(auto& self, auto&& visit) { visit(self.interval, self.rows, self.until); }
};

/// Without a parameter, all seconds. Larger numbers than there are rows give all rows.
HistoryQuestion wanted_rows(const http::Request& request) {
    std::optional<HistoryQuestion> wanted;
    for (const auto& [name, interval, max] : kRowUnits) {
        if (!request.parameter(name)) continue;
        const auto count = count_in(request, name, max, max);
        if (!count) throw BadRequest{std::string(name) + " must be a number from 1 to " + std::to_string(max)};
        if (wanted) throw BadRequest{"seconds, minutes and hours exclude each other"};
        wanted = HistoryQuestion{.interval = interval, .rows = static_cast<std::int64_t>(*count)};
    }
    return wanted.value_or(HistoryQuestion{});
}

asio::awaitable<HistoryQuestion::Answer> answer_history(Services& services, HistoryQuestion question) {
    const auto* unit = std::ranges::find(kRowUnits, question.interval, &RowUnit::interval);
    if (unit == std::end(kRowUnits) || question.rows < 1 || std::cmp_greater(question.rows, unit->max))
        throw BadRequest{"the span is out of range"};
    const auto& newest = services.sampler.newest();
    const auto until_ms = std::to_underlying(std::min(question.until, newest ? newest->at : backup::wall_clock()));
    const auto points = services.sampler.figures().rows(question.interval, static_cast<std::size_t>(question.rows),
                                                        until_ms / kMsPerSecond);
    HistoryQuestion::Answer answer{.from_ms = points.empty() ? until_ms : points.front()->begin * kMsPerSecond};
    answer.cells.reserve(points.size() * std::size(kColumns));
    for (const auto& point : points)
        for (const auto& column : kColumns) answer.cells.push_back(point ? column.cell_of(*point) : kNoFigure);
    co_return answer;
}

json member_history_json(ServerId server, const HistoryQuestion::Answer& answer) {
    json rows = json::array();
    for (std::size_t cell = 0; cell + std::size(kColumns) <= answer.cells.size();) {
        json row = json::array();
        for (const auto& column : kColumns) row.push_back(column.value_of(answer.cells[cell++]));
        rows.push_back(std::move(row));
    }
    return {{"server", std::to_underlying(server)}, {"from_ms", answer.from_ms}, {"rows", std::move(rows)}};
}

asio::awaitable<http::Response> get_history(Services& services, Call call) {
    auto question = wanted_rows(call.request);
    question.until = moment_in(call.request.parameter("at")).value_or(question.until);
    const auto servers = services.members.named(call.request.parameter("servers"));
    if (servers.size() > 1 && std::cmp_greater(question.rows, kMemberRowsMax))
        throw BadRequest{"servers=all allows " + std::to_string(kMemberRowsMax) + " rows: ask for hours instead"};
    const auto gathered = co_await services.members.ask(servers, question);
    const auto self = services.members.self();
    auto body = member_history_json(self, gathered.answers.at(self));
    body["interval_ms"] = std::to_underlying(question.interval) * kMsPerSecond;
    for (const auto& column : kColumns) body["columns"].push_back(column.name);
    for (const auto& [server, answer] : gathered.answers)
        if (server != self) body["others"].push_back(member_history_json(server, answer));
    put_missing(body, gathered.missing);
    co_return json_reply(body);
}

}  // namespace

void add_history_routes(Router& router, Services& services) {
    services.members.serve<HistoryQuestion>(
        [&services](HistoryQuestion question) { return answer_history(services, question); });
    router.add_list(kPageWorkBytes, {"GET", "/api/v1/history", AccessRole::kMonitor,
                                     [&services](Call call) { return get_history(services, std::move(call)); }});
}

}  // namespace zabd::admin
