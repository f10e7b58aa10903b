// GET /api/v1/top: the busiest paths, since the servers' start or in a time range, of all clients or of one.
#include "admin/api/at_parameter.hpp"
#include "admin/ask.hpp"
#include "admin/auth/path_visibility.hpp"
#include "admin/body.hpp"
#include "admin/client_info.hpp"
#include "admin/member_queries.hpp"
#include "admin/metrics/sampler.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "storage/backup/recovery_target.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

constexpr std::size_t kTopDefault = 20;
constexpr std::size_t kSpanPathsBytesMax = 64 << 10;

struct BusyPath {
    std::string path;
    std::int64_t reads = 0, writes = 0, bytes = 0;

    static void fields(auto& self, auto&& visit) { visit(self.path, self.reads, self.writes, self.bytes); }
};

struct TopPathsRequest {
    static constexpr Topic kTopic = Topic::kPaths;
    struct Answer {
        WallTime since{};
        bool complete = true;
        std::vector<BusyPath> paths{};

        static void fields(auto& self, auto&& visit) { visit(self.since, self.complete, self.paths); }
    };
    PathVisibility visibility;

    static void fields(auto& self, auto&& visit) { visit(self.visibility); }
};

struct SpanPathsRequest {
    static constexpr Topic kTopic = Topic::kPathsOfSpan;
    using Answer = TopPathsRequest::Answer;
    PathVisibility visibility;
    WallTime from{}, until{};
    SessionId session = SessionId::kNone;  // kNone: any
    std::string address{};                 // empty: any

    static void fields(auto& self, auto&& visit) {
        visit(self.visibility, self.from, self.until, self.session, self.address);
    }
};

TopPathsRequest::Answer shown_paths(const core::Core& core, const PathVisibility& visibility, WallTime since,
                                    const core::PathLoads& loads) {
    TopPathsRequest::Answer answer{since, loads.complete};
    const auto number = [](std::uint64_t value) { return static_cast<std::int64_t>(value); };
    for (const auto& [path, reads, writes, bytes] : loads.paths)
        answer.paths.push_back({path, number(reads), number(writes), number(bytes)});
    visibility.redact(core, answer.paths, &BusyPath::path);
    return answer;
}

asio::awaitable<TopPathsRequest::Answer> answer_paths(server::Queries& queries, TopPathsRequest request) {
    auto query = [visibility = request.visibility](server::QueryContext& context) {
        const auto& core = context.core();
        const WallTime start{std::to_underlying(backup::wall_clock()) - core.inspect().status().uptime.count()};
        return shown_paths(core, visibility, start, core.inspect().path_loads());
    };
    co_return co_await ask(queries, std::move(query));
}

core::PathLoads paths_in(SpanLoad span, const SpanPathsRequest& request) {
    if (request.session == SessionId::kNone && request.address.empty()) return std::move(span.used);
    core::PathLoads used;
    for (const auto& client : span.clients) {
        if ((request.session == SessionId::kNone || request.session == client.session) &&
            (request.address.empty() || request.address == client.address))
            append(used, client.used);
    }
    return joined(std::move(used));
}

asio::awaitable<TopPathsRequest::Answer> answer_span_paths(Services& services, SpanPathsRequest request) {
    if (request.from > request.until) throw BadRequest{"the time range is invalid"};
    const auto& loads = services.sampler.loads();
    auto used = paths_in(loads.between(request.from, request.until), request);
    keep_busiest(used, kSpanPathsBytesMax);
    const auto since = std::max(request.from, loads.known_from().value_or(request.from));
    auto query = [&](server::QueryContext& context) {
        return shown_paths(context.core(), request.visibility, since, used);
    };
    co_return co_await ask(services.queries, std::move(query));
}

json top_json(const Gathered<TopPathsRequest::Answer>& gathered, std::int64_t BusyPath::* by, std::size_t limit) {
    std::map<std::string_view, BusyPath> sums;
    auto since = backup::wall_clock();
    bool complete = true;
    for (const auto& [server, answer] : gathered.answers) {
        since = std::min(since, answer.since);
        complete = complete && answer.complete;
        for (const auto& busy : answer.paths) {
            auto& sum = sums[busy.path];
            sum = {busy.path, sum.reads + busy.reads, sum.writes + busy.writes, sum.bytes + busy.bytes};
        }
    }
    std::vector<BusyPath> used;
    for (auto& [path, sum] : sums)
        if (sum.*by != 0) used.push_back(std::move(sum));
    std::ranges::stable_sort(used, std::ranges::greater{}, by);
    json body{{"since_ms", std::to_underlying(since)},
              {"total", used.size()},
              {"complete", complete},
              {"paths", json::array()}};
    put_missing(body, gathered.missing);
    used.resize(std::min(used.size(), limit));
    for (const auto& [path, reads, writes, bytes] : used)
        body["paths"].push_back({{"path", path}, {"reads", reads}, {"writes", writes}, {"bytes", bytes}});
    return body;
}

/// nullopt: it names no time range.
std::optional<SpanPathsRequest> span_request_of(const Call& call) {
    Parameters parameters(call.request);
    const auto seconds = parameters.number("seconds", 1, kSpanSecondsMax);
    const auto at = parse_at_parameter(parameters.text("at"));
    const auto session = parameters.text("session");
    const auto address = parameters.text("address");
    if (!seconds && (at || session || address)) throw BadRequest{"at, session and address need seconds"};
    if (!seconds) return std::nullopt;
    const auto until = std::min(at.value_or(backup::wall_clock()), backup::wall_clock());
    return SpanPathsRequest{PathVisibility::of(call.caller), WallTime{std::to_underlying(until) - *seconds * 1000},
                            until, session ? session_parameter(*session) : SessionId::kNone, address.value_or("")};
}

asio::awaitable<http::Response> get_top(Services& services, Call call) {
    const auto by = call.request.parameter("by").value_or("reads");
    if (by != "reads" && by != "writes" && by != "bytes") throw BadRequest{"by must be reads, writes or bytes"};
    const auto limit = count_parameter(call.request, "limit", kTopDefault, kPageMax);
    if (!limit) throw BadRequest{"limit must be a number above 0"};
    const auto servers = services.members.select(call.request.parameter("servers"));
    const auto span = span_request_of(call);
    const TopPathsRequest request{PathVisibility::of(call.caller)};
    auto asking = span ? services.members.ask(servers, *span) : services.members.ask(servers, request);
    const auto gathered = co_await std::move(asking);
    const auto measure = by == "reads" ? &BusyPath::reads : by == "writes" ? &BusyPath::writes : &BusyPath::bytes;
    co_return json_reply(top_json(gathered, measure, *limit));
}

}  // namespace

void add_top_routes(Router& router, Services& services) {
    services.members.serve<TopPathsRequest>(
        [&services](TopPathsRequest request) { return answer_paths(services.queries, std::move(request)); });
    services.members.serve<SpanPathsRequest>(
        [&services](SpanPathsRequest request) { return answer_span_paths(services, std::move(request)); });
    router.add({"GET", "/api/v1/top", AccessRole::kReader,
                [&services](Call call) { return get_top(services, std::move(call)); }});
}

}  // namespace zabd::admin
