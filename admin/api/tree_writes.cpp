// POST, PUT and DELETE /api/v1/tree, and PUT /api/v1/acl. Writes use a session for the caller at this server's client
// port (caller_sessions.hpp), so they get the same checks, log and audit as those of any client.
#include "admin/api/node_bodies.hpp"
#include "admin/api/tree_reads.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/parents.hpp"
#include "admin/reply.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <limits>
#include <optional>
#include <span>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using nlohmann::json;

constexpr std::int64_t kVersionMax = std::numeric_limits<std::int32_t>::max();
constexpr std::size_t kDeletedMax = 200'000;  // nodes per recursive delete
constexpr std::size_t kBatchNodes = 100;      // nodes per transaction
constexpr std::size_t kBatchBytes = 64 << 10;

std::string valid_path_of(const Call& call) { return checked_path(znode_path(call)); }

// --- create, set, setACL ---

asio::awaitable<http::Response> create(Services& services, Call call) {
    Parameters parameters(call.request);
    const auto parents = parents_asked_for(parameters);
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
        const TreeReader reader(services.queries, call.caller);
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

/// The nodes below a path, parents before their children, without nodes that the caller may not read.
struct Listed {
    wire::ErrorCode error = wire::ErrorCode::kOk;
    std::vector<std::string> paths;
};

asio::awaitable<Listed> list_below(TreeReader reader, std::string path, http::Reservation& memory) {
    co_await memory.reserve(kPageWorkBytes);
    Listed listed;
    std::string cursor;
    do {
        core::WalkQuery query{.below = path, .deep = true, .cursor = cursor, .nodes_max = kSliceNodes};
        const auto slice = co_await reader.walk(std::move(query));
        if (slice.error == wire::ErrorCode::kNoAuth) break;
        listed.error = slice.error;
        if (slice.error != wire::ErrorCode::kOk) break;
        for (const auto& node : slice.nodes) {
            memory.use(2 * sizeof node.path + node.path.size());
            listed.paths.push_back(node.path);
        }
        cursor = slice.next;
    } while (!cursor.empty() && listed.paths.size() <= kDeletedMax);
    co_return listed;
}

struct Deleted {
    std::size_t count = 0;
    std::error_code error{};
    std::string failed{};  // the path that could not be deleted
};

/// Deletes nodes one by one. A node that no longer exists is not an error.
asio::awaitable<void> delete_singly(client::Client& writer, std::span<const std::string> paths, Deleted& deleted) {
    const client::VersionOptions options;
    for (const auto& path : paths) {
        const auto [error] = co_await writer.remove(path, options, kAsValue);
        if (!error) ++deleted.count;
        if (!error || error == client::Errc::kNoNode) continue;
        deleted.error = error;
        deleted.failed = path;
        co_return;
    }
}

/// Deletes nodes in this order, in batches.
asio::awaitable<Deleted> delete_all(client::Client& writer, std::span<const std::string> paths) {
    const client::CallOptions options;
    Deleted deleted;
    while (!paths.empty() && !deleted.error) {
        client::Multi multi;
        std::size_t bytes = 0;
        for (const auto& path : paths) {
            if (multi.size() == kBatchNodes || bytes > kBatchBytes) break;
            multi.remove(path);
            bytes += path.size();
        }
        const auto batch = paths.first(multi.size());
        paths = paths.subspan(batch.size());
        const auto [error, results] = co_await writer.multi(multi, options, kAsValue);
        if (!error) {
            deleted.count += batch.size();
        } else if (client::may_have_been_applied(error)) {
            deleted.error = error;
            deleted.failed = batch.front();
            // Another client deleted or changed one of them, or the caller lacks permission: the whole batch failed.
        } else {
            co_await delete_singly(writer, batch, deleted);
        }
    }
    co_return deleted;
}

asio::awaitable<http::Response> delete_below(Services& services, Call call, std::shared_ptr<client::Client> writer,
                                             client::VersionOptions options) {
    const auto path = valid_path_of(call);
    TreeReader reader(services.queries, call.caller);
    const auto top = co_await reader.node(path);
    if (top.error != wire::ErrorCode::kOk && top.error != wire::ErrorCode::kNoAuth)
        co_return error_reply(top.error, path);
    const bool changed = top.node.readable && top.node.stat.version != options.version;
    if (options.version != client::kAnyVersion && changed) co_return error_reply(wire::ErrorCode::kBadVersion, path);
    if (top.node.readable && options.czxid && options.czxid != top.node.stat.czxid)
        co_return error_reply(wire::ErrorCode::kBadVersion, path);
    auto listed = co_await list_below(reader, path, *call.request.memory);
    if (listed.error != wire::ErrorCode::kOk) co_return error_reply(listed.error, path);
    if (listed.paths.size() > kDeletedMax)
        throw BadRequest{
            fmt::format("there are more than {} nodes below this path: delete them in parts", kDeletedMax)};
    std::ranges::reverse(listed.paths);
    const auto deleted = co_await delete_all(*writer, listed.paths);
    if (deleted.error) co_return failure_reply(deleted.error, deleted.failed);
    const auto [error] = co_await writer->remove(path, options, kAsValue);
    if (error) co_return failure_reply(error, path);
    const json answer{{"path", path}, {"deleted", deleted.count + 1}};
    co_return json_reply(answer);
}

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
    if (recursive) co_return co_await delete_below(services, std::move(call), writer, options);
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
