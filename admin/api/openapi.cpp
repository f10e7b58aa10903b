// GET /api/v1/openapi.json: the description of the API. openapi.json is written by hand; a test compares it with the
// server.
#include "admin/api/openapi_json.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "server/system/version.hpp"

#include <boost/asio/awaitable.hpp>
#include <nlohmann/json.hpp>

#include <string>
#include <utility>

namespace zabd::admin {
namespace {

using nlohmann::ordered_json;  // keeps the order of the file

constexpr RolesNeeded kReadsDescription = RolesNeeded::application_or(AccessRole::kMonitor);
constexpr std::string_view kCommands = "/commands";  // the default of admin.commandURL, as in the file

ordered_json document(const Router& router, const config::Config& config) {
    auto described = ordered_json::parse(openapi_json());
    described["info"]["version"] = server::zabd_version();
    auto paths = ordered_json::object();
    for (const auto& [path, operations] : described["paths"].items()) {
        const bool moved = path == kCommands || path.starts_with(std::string(kCommands) + "/");
        paths[moved ? config.admin.command_url + path.substr(kCommands.size()) : path] = operations;
    }
    described["paths"] = std::move(paths);
    auto& routes = described["x-routes"] = ordered_json::array();  // the routes of this server, for that test
    for (const auto& route : router.routes()) routes.push_back({{"method", route.method}, {"pattern", route.pattern}});
    return described;
}

boost::asio::awaitable<http::Response> point_to_description(Call) {
    const nlohmann::json answer{{"description", "/api/v1/openapi.json"}};
    co_return json_reply(answer);
}

}  // namespace

void add_openapi_routes(Router& router, Services& services) {
    router.add({.method = "GET",
                .pattern = "/api/v1/openapi.json",
                .needs = kReadsDescription,
                .handler = [&router, &config = services.config](Call) -> boost::asio::awaitable<http::Response> {
                    http::Response response;
                    response.body = document(router, config).dump(2) + "\n";
                    co_return response;
                }});
    for (const auto* path : {"/api", "/api/", "/api/v1", "/api/v1/"})
        router.add({"GET", path, kReadsDescription, point_to_description});
}

}  // namespace zabd::admin
