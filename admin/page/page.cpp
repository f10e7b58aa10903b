// Serves the static files of the admin UI without credentials. They contain no data of the server; the API that the UI
// calls requires credentials.
//
// The start page is never cached, and names the other files below /ui/VERSION/. The version is a hash of all files, so
// browsers may keep those for ever, and never mix two releases.

#include "admin/page/page_files.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"

#include <boost/asio/awaitable.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;

// Only files of this server may run or be fetched, and the page cannot be framed. So even if a znode's text got into
// the page as markup, its scripts would not run.
constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

std::string_view type_of(std::string_view name) {
    if (name.ends_with(".html")) return "text/html; charset=utf-8";
    if (name.ends_with(".css")) return "text/css; charset=utf-8";
    if (name.ends_with(".js")) return "text/javascript; charset=utf-8";
    return "image/svg+xml";
}

http::Response file_reply(std::string_view name) {
    const auto files = page_files();
    const auto file = std::ranges::find(files, name, &PageFile::name);
    if (file == files.end()) return error_reply(404, "NotFound", "no such file");
    http::Response response;
    response.content_type = type_of(name);
    response.body = file->content;
    response.headers.emplace_back("Content-Security-Policy", kPolicy);
    response.headers.emplace_back("Referrer-Policy", "no-referrer");
    response.headers.emplace_back("Cross-Origin-Opener-Policy", "same-origin");
    response.headers.emplace_back("Cross-Origin-Resource-Policy", "same-origin");
    return response;
}

/// With its slash.
const std::string& version_directory() {
    static const auto directory = [] {
        std::string all;
        for (const auto& file : page_files()) all.append(file.name).append(file.content);
        return fmt::format("{:016x}/", std::hash<std::string>()(all));
    }();
    return directory;
}

/// Lists all modules, because the browser would otherwise discover them one level of imports at a time.
asio::awaitable<http::Response> start_page(Call) {
    constexpr std::string_view kLink = "\"ui/";
    auto response = file_reply("index.html");
    auto& html = response.body;
    for (const auto& file : page_files()) {
        if (!file.name.ends_with(".js") || html.contains(fmt::format("{}{}\"", kLink, file.name))) continue;
        html.insert(html.find("</head>"),
                    fmt::format("  <link rel=\"modulepreload\" href={}{}\">\n", kLink, file.name));
    }
    for (auto at = html.find(kLink); at != html.npos; at = html.find(kLink, at + 1))
        html.insert(at + kLink.size(), version_directory());
    co_return response;
}

asio::awaitable<http::Response> page_file(Call call) {
    const bool versioned = call.rest.starts_with(version_directory());
    auto response = file_reply(call.rest.substr(versioned ? version_directory().size() : 0));
    if (versioned && response.status == 200)
        response.headers.emplace_back("Cache-Control", "max-age=31536000, immutable");
    co_return response;
}

}  // namespace

void add_page_routes(Router& router, Services&) {
    router.add({.method = "GET", .pattern = "/", .needs = AccessRole::kNobody, .handler = start_page});
    router.add({.method = "GET", .pattern = "/ui/*", .needs = AccessRole::kNobody, .handler = page_file});
}

}  // namespace zabd::admin
