#include "net/http/response_head.hpp"

#include <boost/beast/http/status.hpp>
#include <fmt/chrono.h>

#include <algorithm>
#include <ctime>
#include <utility>

namespace zabd::http {
namespace {

bool is_header_value(std::string_view value) {
    return std::ranges::none_of(value, [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; });
}

bool is_header_name(std::string_view name) {
    return !name.empty() &&
           std::ranges::none_of(name, [](unsigned char c) { return c <= ' ' || c >= 0x7f || c == ':'; });
}

const std::string& current_http_date() {
    thread_local std::time_t second = 0;
    thread_local std::string text;
    if (const auto now = std::time(nullptr); std::exchange(second, now) != now)
        text = fmt::format("{:%a, %d %b %Y %T} GMT", fmt::gmtime(now));
    return text;
}

}  // namespace

std::string_view Response::header(std::string_view name) const {
    for (const auto& [own_name, value] : headers)
        if (own_name == name) return value;
    return {};
}

bool valid_http_headers(const Response& response) {
    return is_header_value(response.content_type) && std::ranges::all_of(response.headers, [](const auto& header) {
               return is_header_name(header.first) && is_header_value(header.second);
           });
}

std::string response_head(const Response& response, Framing framing) {
    constexpr std::size_t kUsualBytes = 1024;  // with a small body
    std::string head;
    head.reserve(kUsualBytes);
    head.append("HTTP/1.1 ").append(std::to_string(response.status)).append(" ");
    head.append(boost::beast::http::obsolete_reason(boost::beast::http::int_to_status(response.status)));
    const auto add = [&](std::string_view name, std::string_view value) {
        head.append("\r\n").append(name).append(": ").append(value);
    };
    add("Date", current_http_date());
    add("Connection", framing.keep_alive ? "keep-alive" : "close");
    if (!response.content_type.empty()) add("Content-Type", response.content_type);
    if (!response.stream && response.status != 304) add("Content-Length", std::to_string(response.body.size()));
    if (response.stream && framing.is_http_1_1) add("Transfer-Encoding", "chunked");
    for (const auto& [name, value] : response.headers) add(name, value);
    head.append("\r\n\r\n");
    return head;
}

}  // namespace zabd::http
