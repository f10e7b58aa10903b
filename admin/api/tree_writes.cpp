// POST, PUT and DELETE /api/v1/tree, and PUT /api/v1/acl.
#include "admin/api/node_bodies.hpp"
#include "admin/api/tree_reads.hpp"
#include "admin/api/tree_transfers.hpp"
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/parents.hpp"
#include "admin/reply.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"
#include "znode/path.hpp"

#include <nlohmann/json.hpp>

#include <limits>
#include <optional>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using nlohmann::json;

constexpr std::int64_t kVersionMax = std::numeric_limits<std::int32_t>::max();

std::string valid_path_of(const Call& call) { return checked_path(znode_path(call)); }

// --- create, set, setACL ---

asio::awaitable<http::Response> create(Services& services, Call call) {
    Parameters parameters(call.request);
    const auto parents = parents_mode(parameters);
    parameters.finish();
    auto body = Body::or_empty(call.request.body);
    const auto node = NewNode::read(body, znode_path(call), call.request);
    body.finish();
    const auto writer = co_await services.sessions.named_or_shared(call);
    const auto options = node.options();
    const auto [error, created] = co_await create_with_parents(*writer, node.path, node.data, options, parents);
    if (error) co_return creation_failure_reply(error, node.path);
    const json answer{{"path", created.path}, {"stat", json_of(created.stat)}};
    co_return json_reply(answer, 201);
}

http::Response stat_reply(const std::error_code& error, const std::string& path, const wire::Stat& stat) {
    if (error) return failure_reply(error, path);
    return json_reply({{"path", path}, {"stat", json_of(stat)}});
}

asio::awaitable<http::Response> set(Services& services, Call call) {
    Parameters(call.request).finish();
    Body body(call.request.body);
    const auto value = NewValue::read(body);
    const auto path = valid_path_of(call);
    if (value.acl) {  // an edit of it must not be lost silently
        const TreeReader reader(services.queries, call);
        const auto now = co_await reader.node(path);
        if (now.node.readable && json_of(now.node.acl) != *value.acl)
            throw BadRequest{"acl differs from the node's: leave it out, and set it with PUT /api/v1/acl"};
    }
    const auto writer = co_await services.sessions.named_or_shared(call);
    const auto [error, stat] = co_await writer->set(path, value.data, value.options, kAsValue);
    co_return stat_reply(error, path, stat);
}

asio::awaitable<http::Response> set_acl(Services& services, Call call) {
    Parameters(call.request).finish();
    Body body(call.request.body);
    const auto acl = body.acl("acl");
    const client::VersionOptions options{.version = expected_version(body), .czxid = body.zxid("czxid")};
    body.finish();
    if (!acl) throw BadRequest{"acl is missing"};
    const auto path = valid_path_of(call);
    const auto writer = co_await services.sessions.named_or_shared(call);
    const auto [error, stat] = co_await writer->set_acl(path, *acl, options, kAsValue);
    co_return stat_reply(error, path, stat);
}

// --- delete ---

asio::awaitable<http::Response> remove(Services& services, Call call) {
    const auto path = valid_path_of(call);
    if (!call.request.body.empty()) throw BadRequest{"a DELETE request cannot have a body"};
    Parameters parameters(call.request);
    const bool recursive = parameters.flag("recursive");
    const auto version = parameters.number("version", client::kAnyVersion, kVersionMax);
    const auto czxid = parameters.zxid("czxid");
    parameters.finish();
    if (!version && !recursive) throw BadRequest{"the parameter version is missing; use -1 for any version"};
    if (recursive && znode::special_path(path)) throw BadRequest{path + " cannot be deleted"};
    const client::VersionOptions options{.version = static_cast<std::int32_t>(version.value_or(client::kAnyVersion)),
                                         .czxid = czxid};
    const auto writer = co_await services.sessions.named_or_shared(call);
    const ops::subtree::Condition condition{options.version, czxid};
    if (recursive) co_return co_await delete_subtree(services, call, *writer, condition);
    const auto [error] = co_await writer->remove(path, options, kAsValue);
    if (error) co_return failure_reply(error, path);
    const json answer{{"path", path}};
    co_return json_reply(answer);
}

using Operation = asio::awaitable<http::Response> (*)(Services&, Call);

void add(Router& router, Services& services, const char* method, const char* pattern, Operation operation) {
    router.add({.method = method,
                .pattern = pattern,
                .needs = AccessRole::kOperator,
                .handler = [&services, operation](Call call) { return operation(services, std::move(call)); }});
}

}  // namespace

void add_tree_write_routes(Router& router, Services& services) {
    add(router, services, "POST", "/api/v1/tree*", create);
    add(router, services, "PUT", "/api/v1/tree*", set);
    add(router, services, "DELETE", "/api/v1/tree*", remove);
    add(router, services, "PUT", "/api/v1/acl*", set_acl);
}

}  // namespace zabd::admin
