#include "admin/dispatch.hpp"

#include "admin/body.hpp"
#include "admin/reply.hpp"
#include "base/text.hpp"
#include "base/time.hpp"
#include "client/as_value.hpp"
#include "server/config/key_values.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;

// The web page sets its own values; API responses are never shown as pages.
constexpr std::pair<std::string_view, std::string_view> kCommonHeaders[] = {
    {"Cache-Control", "no-store"},
    {"X-Content-Type-Options", "nosniff"},
    {"X-Frame-Options", "DENY"},
    {"Referrer-Policy", "no-referrer"},
    {"Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'"},
};

bool has_header(const http::Response& response, std::string_view name) {
    return std::ranges::any_of(response.headers,
                               [&](const auto& header) { return equal_but_for_case(header.first, name); });
}

http::Response no_such_route(const std::vector<std::string>& allowed) {
    if (allowed.empty()) return error_reply(404, "NotFound", "unknown path");
    auto response = error_reply(405, "MethodNotAllowed", "the path does not support this method; see the Allow header");
    response.headers.emplace_back("Allow", fmt::format("{}", fmt::join(allowed, ", ")));
    return response;
}

asio::awaitable<http::Response> refuse(Refused refused) {
    if (refused.delay.count() > 0) {
        asio::steady_timer timer{co_await asio::this_coro::executor, refused.delay};
        co_await timer.async_wait(kAsValue);
    }
    co_return std::move(refused.response);
}

asio::awaitable<http::Response> answer(const Router& router, Access& access, http::Request request) {
    auto found = router.find(request.method, request.path);
    const bool probe = found.route != nullptr && found.route->is_probe;
    if (auto refused = access.check_site(request); refused && !probe) co_return std::move(refused->response);
    if (found.route == nullptr) co_return no_such_route(found.allowed);
    // Clients call raw bytes anything. It is X-Zabd-Request that keeps other sites out, and it is still required.
    if (found.route->takes_any_type) request.headers["content-type"] = "application/json";
    auto decision = access.caller_of(request, found.route->needs, instant_of(std::chrono::steady_clock::now()),
                                     found.route->file_bytes_max != 0);
    if (auto* refused = std::get_if<Refused>(&decision)) {
        auto task = refuse(std::move(*refused));
        co_return co_await std::move(task);
    }
    Call call{
        .request = std::move(request), .caller = std::get<Caller>(std::move(decision)), .rest = std::move(found.rest)};
    try {
        auto task = found.route->handler(std::move(call));
        co_return co_await std::move(task);
    } catch (const BadRequest& wrong) {
        co_return error_reply(400, "BadArguments", wrong.message);
    }
}

}  // namespace

std::size_t file_bytes_max(const Router& router, Access& access, const http::Request& head) {
    const auto* route = router.find(head.method, head.path).route;
    if (route == nullptr || route->file_bytes_max == 0 || access.check_site(head)) return 0;
    const auto decision = access.caller_of(head, route->needs, instant_of(std::chrono::steady_clock::now()), true);
    return std::holds_alternative<Caller>(decision) ? route->file_bytes_max : 0;
}

void add_common_headers(http::Response& response) {
    for (const auto& [name, value] : kCommonHeaders) {
        if (!has_header(response, name)) response.headers.emplace_back(name, value);
    }
}

asio::awaitable<http::Response> dispatch(const Router& router, Access& access, http::Request request) {
    auto task = answer(router, access, std::move(request));
    auto response = co_await std::move(task);
    add_common_headers(response);
    co_return response;
}

}  // namespace zabd::admin
