#include "admin/http/connection.hpp"

#include <boost/beast/http/status.hpp>

#include <algorithm>
#include <ctime>
#include <iterator>

namespace zabd::admin::http {
namespace {

/// Day and month names are English in every locale.
std::string http_date() {
    static constexpr const char* kDays[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
    static constexpr const char* kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                              "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
    const auto now = std::time(nullptr);
    std::tm utc{};
    ::gmtime_r(&now, &utc);
    std::array<char, 32> rest{};
    const auto two = [](int value) { return (value < 10 ? "0" : "") + std::to_string(value); };
    std::strftime(rest.data(), rest.size(), "%Y %H:%M:%S GMT", &utc);
    return std::string(kDays[utc.tm_wday]) + ", " + two(utc.tm_mday) + " " + kMonths[utc.tm_mon] + " " + rest.data();
}

bool is_header_value(std::string_view value) {
    return std::ranges::none_of(value, [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; });
}

bool is_header_name(std::string_view name) {
    return !name.empty() &&
           std::ranges::none_of(name, [](unsigned char c) { return c <= ' ' || c >= 0x7f || c == ':'; });
}

}  // namespace

bool valid_http_headers(const Response& response) {
    return is_header_value(response.content_type) && std::ranges::all_of(response.headers, [](const auto& header) {
               return is_header_name(header.first) && is_header_value(header.second);
           });
}

std::string http_head(const Response& response, std::optional<std::size_t> length, bool chunked) {
    std::string head = "HTTP/1.1 " + std::to_string(response.status) + " ";
    head.append(boost::beast::http::obsolete_reason(boost::beast::http::int_to_status(response.status)));
    head.append("\r\nDate: ").append(http_date());
    head += "\r\nConnection: close\r\n";
    if (!response.content_type.empty()) head += "Content-Type: " + response.content_type + "\r\n";
    if (length) head += "Content-Length: " + std::to_string(*length) + "\r\n";
    if (chunked) head += "Transfer-Encoding: chunked\r\n";
    for (const auto& [name, value] : response.headers) head.append(name).append(": ").append(value).append("\r\n");
    return head + "\r\n";
}

}  // namespace zabd::admin::http
