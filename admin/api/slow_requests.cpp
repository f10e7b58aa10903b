// GET /api/v1/slow-requests: the requests that took long, newest first.
#include "admin/metrics/slow_requests.hpp"

#include "admin/api/at_parameter.hpp"
#include "admin/auth/path_visibility.hpp"
#include "admin/member_queries.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <limits>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

struct SlowLogRequest {
    static constexpr Topic kTopic = Topic::kSlowRequests;
    struct Answer {
        std::int64_t total = 0;  // in the time range, before the limit
        std::vector<SlowRequest> requests{};

        static void fields(auto& self, auto&& visit) { visit(self.total, self.requests); }
    };
    WallTime from{};
    WallTime until{};
    std::int64_t limit = 0;
    PathVisibility visibility{};

    static void fields(auto& self, auto&& visit) { visit(self.from, self.until, self.limit, self.visibility); }
};

asio::awaitable<SlowLogRequest::Answer> answer_slow(Services& services, SlowLogRequest request) {
    SlowLogRequest::Answer answer{.requests = services.slow_requests.until(request.until, SlowRequests::kKeptMax)};
    auto& requests = answer.requests;
    std::erase_if(requests, [&](const SlowRequest& slow) { return slow.at < request.from; });

    constexpr std::string_view kPathField = " path=";  // the last field of the detail
    std::vector<std::string> paths;
    for (auto& slow : requests) {
        const auto field = slow.detail.find(kPathField);
        const auto begin = field == std::string::npos ? slow.detail.size() : field + kPathField.size();
        paths.push_back(slow.detail.substr(begin));
        slow.detail.resize(begin);
    }
    const auto shown = co_await redact_paths(services.queries, request.visibility, paths);
    std::vector<SlowRequest> visible;
    for (std::size_t i = 0; i < requests.size(); ++i)
        if (shown[i]) visible.emplace_back(std::move(requests[i])).detail += *shown[i];
    answer.total = std::ssize(visible);
    visible.resize(std::min(visible.size(), static_cast<std::size_t>(request.limit)));
    requests = std::move(visible);
    co_return answer;
}

asio::awaitable<http::Response> get_slow_requests(Services& services, Call call) {
    Parameters parameters(call.request);
    const SlowLogRequest request{
        .from = WallTime{parameters.number("since_ms", 0, std::numeric_limits<std::int64_t>::max()).value_or(0)},
        .until = parse_at_parameter(parameters.text("at")).value_or(WallTime{std::numeric_limits<std::int64_t>::max()}),
        .limit = parameters.number("limit", 1, kPageMax).value_or(kPageDefault),
        .visibility = PathVisibility::of(call.caller)};
    const auto servers = services.members.select(parameters.text("servers"));
    parameters.finish();
    const auto gathered = co_await services.members.ask(servers, request);

    std::vector<std::pair<ServerId, const SlowRequest*>> all;
    std::int64_t total = 0;
    for (const auto& [server, answer] : gathered.answers) {
        total += answer.total;
        for (const auto& slow : answer.requests) all.emplace_back(server, &slow);
    }
    std::ranges::stable_sort(all, std::ranges::greater{}, [](const auto& one) { return one.second->at; });
    all.resize(std::min(all.size(), static_cast<std::size_t>(request.limit)));
    json body{{"requests", json::array()}};
    if (total > std::ssize(all)) body["total"] = total;
    put_missing(body, gathered.missing);
    for (const auto& [server, slow] : all)
        body["requests"].push_back({{"at_ms", std::to_underlying(slow->at)},
                                    {"server", std::to_underlying(server)},
                                    {"session", slow->session},
                                    {"zxid", slow->zxid},
                                    {"detail", slow->detail}});
    co_return json_reply(body);
}

}  // namespace

void add_slow_request_routes(Router& router, Services& services) {
    services.members.serve<SlowLogRequest>(
        [&services](SlowLogRequest request) { return answer_slow(services, std::move(request)); });
    router.add_list(kPageWorkBytes, {"GET", "/api/v1/slow-requests", AccessRole::kReader,
                                     [&services](Call call) { return get_slow_requests(services, std::move(call)); }});
}

}  // namespace zabd::admin
