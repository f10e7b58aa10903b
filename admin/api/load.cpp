// GET /api/v1/load: explains latency in a time range, by the stages of writes on each server and the heaviest clients.
#include "admin/api/at_parameter.hpp"
#include "admin/member_queries.hpp"
#include "admin/metrics/sampler.hpp"
#include "admin/metrics/stages.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "core/work.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

constexpr std::int64_t kSpanSecondsDefault = 900;
constexpr std::int64_t kLoadRowsDefault = 20;
constexpr std::int64_t kUnknownUs = -1;

struct StageStats {
    std::int64_t count = 0, avg_us = 0, p50_us = 0, p99_us = 0, max_us = 0;

    static void fields(auto& self, auto&& visit) {
        visit(self.count, self.avg_us, self.p50_us, self.p99_us, self.max_us);
    }
};

/// The load of one session, or of all sessions from one address.
struct LoadRow {
    core::ClientLoad client;
    std::int64_t sessions = 1;

    static void fields(auto& self, auto&& visit) { visit(self.client, self.sessions); }
};

struct LoadRequest {
    static constexpr Topic kTopic = Topic::kLoad;
    enum class By : std::int32_t { kCost, kRequests, kBytes };
    struct Answer {
        WallTime known_from{};
        std::int64_t latency_avg_us = kUnknownUs, latency_max_us = kUnknownUs;
        std::int64_t sync_avg_us = kUnknownUs, sync_max_us = kUnknownUs;
        std::vector<StageStats> stages{};  // in the order of kStages
        core::Usage total{};
        std::int64_t rows_total = 0;
        std::vector<LoadRow> rows{};  // the heaviest

        static void fields(auto& self, auto&& visit) {
            visit(self.known_from, self.latency_avg_us, self.latency_max_us, self.sync_avg_us, self.sync_max_us,
                  self.stages, self.total, self.rows_total, self.rows);
        }
    };
    WallTime until{};
    std::int64_t seconds = 0;
    By by = By::kCost;
    bool by_address = false;

    [[nodiscard]] WallTime from() const { return WallTime{std::to_underlying(until) - seconds * 1000}; }
    [[nodiscard]] std::int64_t weight_of(const core::Usage& usage) const {
        return by == By::kRequests ? usage.requests : by == By::kBytes ? usage.bytes : usage.cost;
    }
    static void fields(auto& self, auto&& visit) { visit(self.until, self.seconds, self.by, self.by_address); }
};

/// Joins the rows of the same client, which may have been at several servers.
class LoadRanking {
public:
    struct Ranked {
        LoadRow row;
        ServerId server{};  // the server that had most of this load
        std::int64_t weight_there = 0;
    };

    explicit LoadRanking(const LoadRequest& request) : request_(request) {}

    void add(const LoadRow& row, ServerId server) {
        const auto key = request_.by_address ? row.client.address : row.client.key();
        const auto weight = request_.weight_of(row.client.usage);
        const auto [found, added] = rows_.try_emplace(key, Ranked{row, server, weight});
        if (added) return;
        auto& known = found->second;
        const bool is_mixed = request_.by_address && known.row.client.identities != row.client.identities;
        known.row.client.add(row.client);
        if (request_.by_address) known.row.sessions += row.sessions;
        if (is_mixed) known.row.client.identities.clear();
        if (weight > known.weight_there) {
            known.server = server;
            known.weight_there = weight;
        }
    }
    [[nodiscard]] std::int64_t size() const { return std::ssize(rows_); }
    [[nodiscard]] std::vector<Ranked> heaviest(std::int64_t max) const {
        std::vector<Ranked> all;
        all.reserve(rows_.size());
        for (const auto& [key, ranked] : rows_) all.push_back(ranked);
        std::ranges::stable_sort(all, std::ranges::greater{},
                                 [&](const Ranked& one) { return request_.weight_of(one.row.client.usage); });
        all.resize(static_cast<std::size_t>(std::min(max, size())));
        return all;
    }

private:
    const LoadRequest& request_;
    std::map<std::string, Ranked> rows_;
};

// --- one member ------------------------------------------------------------------------------------------------------

MetricsPoint metrics_of_span(const TimeSeries& metrics, const LoadRequest& request) {
    const auto oldest_second = std::to_underlying(backup::wall_clock()) / 1000 - std::int64_t{TimeSeries::kSeconds};
    const bool recent = std::to_underlying(request.from()) / 1000 >= oldest_second;
    const auto interval = recent ? Interval::kSecond : Interval::kMinute;
    const auto count = static_cast<std::size_t>(request.seconds / std::to_underlying(interval)) + 1;
    MetricsPoint sum;
    for (const auto& point : metrics.rows(interval, count, std::to_underlying(request.until) / 1000))
        if (point) sum.merge(*point);
    return sum;
}

asio::awaitable<LoadRequest::Answer> answer_load(Services& services, LoadRequest request) {
    if (request.seconds < 1 || request.seconds > kSpanSecondsMax || request.until < WallTime{})
        throw BadRequest{"the time range is invalid"};
    const auto us = [](float value, float factor) {
        return std::isnan(value) ? kUnknownUs : std::llround(value * factor);
    };
    const auto metrics = metrics_of_span(services.sampler.history(), request);
    const auto& loads = services.sampler.loads();
    const auto span = loads.between(request.from(), request.until);
    LoadRequest::Answer answer{.known_from = loads.known_from().value_or(backup::wall_clock()),
                               .latency_avg_us = us(metrics.latency_avg_ms, 1000),
                               .latency_max_us = us(metrics.latency_max_ms, 1000),
                               .sync_avg_us = us(metrics.sync_avg_us, 1),
                               .sync_max_us = us(metrics.sync_max_us, 1),
                               .total = span.total};
    const auto number = [](std::uint64_t value) { return static_cast<std::int64_t>(value); };
    for (const auto& stage : span.stages)
        answer.stages.push_back({number(stage.count), number(stage.sum_us / std::max<std::uint64_t>(stage.count, 1)),
                                 number(stage.quantile(0.5)), number(stage.quantile(0.99)), number(stage.max_us)});
    LoadRanking ranking(request);
    for (const auto& client : span.clients) ranking.add({client, client.session == SessionId::kNone ? 0 : 1}, {});
    answer.rows_total = ranking.size();
    for (auto& ranked : ranking.heaviest(kPageMax)) answer.rows.push_back(std::move(ranked.row));
    co_return answer;
}

// --- the answer ------------------------------------------------------------------------------------------------------

void put_usage(json& object, const core::Usage& usage) {
    object["requests"] = usage.requests;
    object["bytes"] = usage.bytes;
    object["cost_us"] = usage.cost / core::Work::kPerMicrosecond;
}

json server_load_json(ServerId server, const LoadRequest::Answer& answer) {
    const auto known = [](std::int64_t us) { return us == kUnknownUs ? json() : json(us); };
    json object{{"server", std::to_underlying(server)},
                {"known_from_ms", std::to_underlying(answer.known_from)},
                {"latency_avg_us", known(answer.latency_avg_us)},
                {"latency_max_us", known(answer.latency_max_us)},
                {"sync_avg_us", known(answer.sync_avg_us)},
                {"sync_max_us", known(answer.sync_max_us)},
                {"stages", json::array()}};
    put_usage(object, answer.total);
    for (std::size_t i = 0; i < std::min(answer.stages.size(), kStages.size()); ++i) {
        const auto& stage = answer.stages[i];
        object["stages"].push_back({{"stage", kStages[i]},
                                    {"count", stage.count},
                                    {"avg_us", stage.avg_us},
                                    {"p50_us", stage.p50_us},
                                    {"p99_us", stage.p99_us},
                                    {"max_us", stage.max_us}});
    }
    return object;
}

/// A server whose own clients do not write has no stages, but its log's fsync counts all the same.
json slowest_json(const Gathered<LoadRequest::Answer>& gathered) {
    std::vector<StageAverage> averages;
    for (const auto& [server, answer] : gathered.answers) {
        for (std::size_t i = 0; i < std::min(answer.stages.size(), kStages.size()); ++i)
            if (answer.stages[i].count != 0) averages.push_back({server, kStages[i], answer.stages[i].avg_us});
        if (answer.sync_avg_us != kUnknownUs) averages.push_back({server, "fsync", answer.sync_avg_us});
    }
    const auto slowest = slowest_of(averages);
    if (!slowest) return nullptr;
    return {{"server", std::to_underlying(slowest->server)}, {"stage", slowest->stage}, {"avg_us", slowest->avg_us}};
}

json load_json(const LoadRequest& request, const Gathered<LoadRequest::Answer>& gathered, std::int64_t limit) {
    json body{{"from_ms", std::to_underlying(request.from())},
              {"until_ms", std::to_underlying(request.until)},
              {"slowest", slowest_json(gathered)},
              {"servers", json::array()},
              {"clients", json::array()}};
    put_missing(body, gathered.missing);
    LoadRanking ranking(request);
    core::Usage total;
    std::int64_t unsent = 0;
    for (const auto& [server, answer] : gathered.answers) {
        body["servers"].push_back(server_load_json(server, answer));
        total += answer.total;
        unsent += answer.rows_total - std::ssize(answer.rows);
        for (const auto& row : answer.rows) ranking.add(row, server);
    }
    put_usage(body, total);
    body["clients_total"] = ranking.size() + unsent;
    for (const auto& ranked : ranking.heaviest(limit)) {
        const auto& client = ranked.row.client;
        json row{{"session", request.by_address ? json() : json(hex(client.session))},
                 {"sessions", ranked.row.sessions},
                 {"address", client.address},
                 {"identities", client.identities},
                 {"server", std::to_underlying(ranked.server)}};
        put_usage(row, client.usage);
        body["clients"].push_back(std::move(row));
    }
    return body;
}

asio::awaitable<http::Response> get_load(Services& services, Call call) {
    Parameters parameters(call.request);
    const auto now = backup::wall_clock();
    const auto by = parameters.text("by").value_or("cost");
    const auto group = parameters.text("group").value_or("session");
    if (by != "cost" && by != "requests" && by != "bytes") throw BadRequest{"by must be cost, requests or bytes"};
    if (group != "session" && group != "address") throw BadRequest{"group must be session or address"};
    using enum LoadRequest::By;
    const LoadRequest request{.until = std::min(parse_at_parameter(parameters.text("at")).value_or(now), now),
                              .seconds = parameters.number("seconds", 1, kSpanSecondsMax).value_or(kSpanSecondsDefault),
                              .by = by == "requests" ? kRequests
                                    : by == "bytes"  ? kBytes
                                                     : kCost,
                              .by_address = group == "address"};
    const auto limit = parameters.number("limit", 1, kPageMax).value_or(kLoadRowsDefault);
    const auto servers = services.members.select(parameters.text("servers"));
    parameters.finish();
    const auto gathered = co_await services.members.ask(servers, request);
    co_return json_reply(load_json(request, gathered, limit));
}

}  // namespace

void add_load_routes(Router& router, Services& services) {
    services.members.serve<LoadRequest>([&services](LoadRequest request) { return answer_load(services, request); });
    router.add_list(kPageWorkBytes, {"GET", "/api/v1/load", AccessRole::kReader,
                                     [&services](Call call) { return get_load(services, std::move(call)); }});
}

}  // namespace zabd::admin
