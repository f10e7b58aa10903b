// POST /api/v1/multi: several writes and checks in one transaction.
#include "admin/api/node_bodies.hpp"
#include "admin/api/tree_reads.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/reply.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

constexpr std::size_t kMultiOperationsMax = 1000;

struct MultiOperation {
    std::string op;
    std::string path;
};

MultiOperation add_operation(client::Multi& multi, Body& body, const http::Request& request) {
    const auto op = body.text("op").value_or("");
    const auto path = body.text("path");
    if (!path) throw BadRequest{"path is missing"};
    if (op == "create") {
        const auto node = NewNode::read(body, *path, request);
        multi.create(node.path, node.data, node.options());
    } else if (op == "set") {
        const auto data = body.data("data");
        if (!data) throw BadRequest{"data is missing"};
        multi.set(checked_path(*path), *data, expected_version(body));
    } else if (op == "delete") {
        multi.remove(checked_path(*path), expected_version(body));
    } else if (op == "check") {
        multi.check(checked_path(*path), expected_version(body));
    } else {
        throw BadRequest{"op must be create, set, delete or check"};
    }
    if (op != "create") multi.if_czxid(body.zxid("czxid"));
    body.finish();
    return {.op = op, .path = *path};
}

std::vector<MultiOperation> read_operations(client::Multi& multi, const http::Request& request) {
    Parameters(request).finish();
    Body body(request.body);
    const auto* operations = body.find("operations");
    body.finish();
    if (!operations || !operations->is_array() || operations->empty() || operations->size() > kMultiOperationsMax)
        throw BadRequest{fmt::format("operations must be an array of 1 to {} objects", kMultiOperationsMax)};
    std::vector<MultiOperation> asked;
    for (const auto& operation : *operations) {
        try {
            if (!operation.is_object()) throw BadRequest{"not an object"};
            Body members(operation, "");
            asked.push_back(add_operation(multi, members, request));
        } catch (const BadRequest& wrong) {
            throw BadRequest{fmt::format("operations[{}]: {}", asked.size(), wrong.message)};
        }
    }
    return asked;
}

/// Names the operation that has failed, if it was one of them.
http::Response multi_failure_reply(const std::error_code& error, const std::vector<MultiOperation>& asked,
                                   const std::vector<client::MultiResult>& results) {
    const auto failed = std::ranges::find(results, error, &client::MultiResult::error);
    if (failed == results.end() || results.size() != asked.size()) return failure_reply(error, "");
    const auto index = static_cast<std::size_t>(failed - results.begin());
    const auto reply = failure_reply(error, asked[index].path);
    auto answer = json::parse(reply.body);
    answer["error"]["operation"] = index;
    return json_reply(answer, reply.status);
}

asio::awaitable<http::Response> post_multi(Services& services, Call call) {
    client::Multi multi;
    const auto asked = read_operations(multi, call.request);
    const auto writer = co_await services.sessions.named_or_shared(call);
    const auto [error, results] = co_await writer->multi(multi, client::kAsValue);
    if (error) co_return multi_failure_reply(error, asked, results);
    auto items = json::array();
    for (std::size_t i = 0; i < asked.size(); ++i) {
        const auto& [op, path] = asked[i];
        json item{{"op", op}, {"path", op == "create" ? results.at(i).path : path}};
        if (op == "set") item["stat"] = json_of(results.at(i).stat);
        items.push_back(std::move(item));
    }
    const json answer{{"results", std::move(items)}};
    co_return json_reply(answer);
}

}  // namespace

void add_multi_routes(Router& router, Services& services) {
    router.add({"POST", "/api/v1/multi", AccessRole::kOperator, std::bind_front(post_multi, std::ref(services))});
}

}  // namespace zabd::admin
