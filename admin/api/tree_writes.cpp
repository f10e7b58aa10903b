// Writes of nodes: POST, PUT and DELETE /api/v1/tree, PUT /api/v1/acl, /api/v1/raw (with its GET) and /api/v1/multi.
#include "admin/api/long_polls.hpp"
#include "admin/api/tree_reads.hpp"
#include "admin/api/tree_transfers.hpp"
#include "admin/api/write_condition.hpp"
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/json_text.hpp"
#include "admin/node_json.hpp"
#include "admin/preconditions.hpp"
#include "admin/read_gate.hpp"
#include "admin/reply.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"
#include "client/types.hpp"
#include "recipes/attempts.hpp"
#include "znode/acl_rules.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"

#include <boost/asio/awaitable.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using nlohmann::json;

// --- request bodies --------------------------------------------------------------------------------------------------
// Parsing of nodes in request bodies. Errors are thrown as BadRequest.

/// The members data, acl, mode, sequential and ttl_ms.
struct NewNode {
    std::string path;  // for a sequential node it may end in /: "/queue/"
    std::string data;
    std::optional<wire::AclList> acl;
    client::CreateMode mode = client::CreateMode::kPersistent;
    client::Millis ttl{0};

    /// The request must name a session if the node is ephemeral.
    [[nodiscard]] static NewNode read(Body& body, std::string path, const http::Request& request);
    /// Points into this object.
    [[nodiscard]] client::CreateOptions options() const;
};

/// The body of a PUT: data, version and perhaps czxid, or the whole answer to a GET of the node, whose stat has both.
struct NewValue {
    std::string data;
    client::VersionOptions options;
    std::optional<nlohmann::json> acl;  // as the GET has shown it

    [[nodiscard]] static NewValue read(Body& body, const WriteCondition& condition);
};

client::CreateMode create_mode_of(const std::string& name, bool sequential) {
    using enum client::CreateMode;
    if (name == "persistent") return sequential ? kPersistentSequential : kPersistent;
    if (name == "ephemeral") return sequential ? kEphemeralSequential : kEphemeral;
    if (name == "ttl") return sequential ? kPersistentSequentialTtl : kPersistentTtl;
    if (name != "container") throw BadRequest{"mode must be persistent, ephemeral, container or ttl"};
    if (sequential) throw BadRequest{"a container node cannot be sequential"};
    return kContainer;
}

/// A server does not check the path of a delete, and would answer NoNode. `sequential`: a number will be appended.
std::string checked_path(std::string path, bool sequential = false) {
    if (!znode::valid_path(sequential ? path + "0" : path)) throw BadRequest{path + ": not a valid path"};
    return path;
}

NewNode NewNode::read(Body& body, std::string path, const http::Request& request) {
    NewNode node;
    node.data = body.data("data").value_or("");
    node.acl = body.acl("acl");
    const auto mode = body.text("mode").value_or("persistent");
    const bool sequential = body.flag("sequential").value_or(false);
    node.mode = create_mode_of(mode, sequential);
    node.path = checked_path(std::move(path), sequential);
    const auto ttl_ms = body.number("ttl_ms", 1, znode::kTtlMsMax);
    if (ttl_ms.has_value() != (mode == "ttl"))
        throw BadRequest{"ttl_ms is required for mode ttl and not allowed for others"};
    node.ttl = client::Millis(ttl_ms.value_or(0));
    if (mode == "ephemeral") require_session(request);
    return node;
}

client::CreateOptions NewNode::options() const { return {.mode = mode, .ttl = ttl, .acl = acl ? &*acl : nullptr}; }

/// Reads the JSON member `version`, which is required unless a header has a condition.
std::int32_t expected_version(Body& body, const WriteCondition& condition = {}) {
    const auto version = body.number("version", client::kAnyVersion, INT32_MAX);
    if (!version && !condition.present && !condition.absent)
        throw BadRequest{"version is missing; use -1 for any version"};
    return static_cast<std::int32_t>(version.value_or(client::kAnyVersion));
}

NewValue NewValue::read(Body& body, const WriteCondition& condition) {
    NewValue value;
    auto stat = body.object("stat");
    if (stat) {
        for (const auto* shown : {"path", "name", "kind", "ttl_ms", "session", "readable", "children"})
            body.find(shown);
        if (const auto* acl = body.find("acl")) value.acl = *acl;
        const auto* data = body.find("data");
        value.options.null_data = data != nullptr && data->is_null();
    }
    auto data = value.options.null_data ? std::optional(std::string()) : body.data("data");
    auto& expected = stat && !body.find("version") ? *stat : body;
    value.options.version = expected_version(expected, condition);
    value.options.czxid = (body.find("czxid") ? body : expected).zxid("czxid");
    body.finish();
    if (!data) throw BadRequest{"data is missing"};
    value.data = std::move(*data);
    value.options = condition.with(value.options);
    return value;
}

// --- missing parents -------------------------------------------------------------------------------------------------

/// Created parents stay if the node's own creation fails. `data` and what `options` point to must outlive the coroutine.
boost::asio::awaitable<std::tuple<boost::system::error_code, client::Created>> create_with_parents(
    client::Handle client, std::string path, std::string_view data, client::CreateOptions options, bool parents) {
    auto result = co_await client.create(path, data, options, client::kAsValue);
    auto& error = std::get<0>(result);
    if (error != client::Errc::kNoNode || !parents) co_return result;
    error = co_await recipes::outcome_of(client.ensure_parent(path, {.acl = options.acl}));
    if (error) co_return result;
    co_return co_await client.create(path, data, options, client::kAsValue);
}

// --- create, set, setACL ---------------------------------------------------------------------------------------------

constexpr std::int64_t kVersionMax = std::numeric_limits<std::int32_t>::max();

std::string valid_path_of(const Call& call) { return checked_path(znode_path(call)); }

http::Response node_written_reply(const std::string& path, const wire::Stat& stat, unsigned status) {
    auto response = json_text_reply(written_text(path, stat), status);
    add_entity_tag(response, stat);
    return response;
}

asio::awaitable<http::Response> create(Services& services, Call call, WriteCondition condition) {
    if (condition.present) throw BadRequest{"POST creates a node, so its only condition is If-None-Match: *"};
    Parameters parameters(call.request);
    const auto parents = parameters.flag("parents");
    parameters.finish();
    auto body = Body::or_empty(call.request.body);
    const auto node = NewNode::read(body, znode_path(call), call.request);
    body.finish();
    const auto writer = co_await services.sessions.named_or_shared(call);
    const auto options = node.options();
    const auto [error, created] = co_await create_with_parents(*writer, node.path, node.data, options, parents);
    if (error) co_return creation_failure_reply(error, node.path);
    co_return node_written_reply(created.path, created.stat, 201);
}

http::Response stat_reply(const std::error_code& error, const std::string& path, const wire::Stat& stat) {
    return error ? failure_reply(error, path) : node_written_reply(path, stat, 200);
}

asio::awaitable<http::Response> set(Services& services, Call call, WriteCondition condition) {
    Parameters(call.request).finish();
    Body body(call.request.body);
    const auto value = NewValue::read(body, condition);
    const auto path = valid_path_of(call);
    if (value.acl) {  // this route sets only data, so refuse an edited ACL
        co_await services.gate.confirm();
        const TreeReader reader(services.queries, call);
        const auto now = co_await reader.node(path);
        if (now.node.readable && parse_json(acl_text(now.node.acl)) != *value.acl)
            throw BadRequest{"acl differs from the node's: leave it out, and set it with PUT /api/v1/acl"};
    }
    const auto writer = co_await services.sessions.named_or_shared(call);
    const auto [error, stat] = co_await writer->set(path, value.data, value.options, kAsValue);
    co_return stat_reply(error, path, stat);
}

bool shuts_out(const wire::AclList& acl, const Caller& caller) {
    const auto stored = znode::normalized_acl(acl, caller.identities, {.x509 = true, .sasl = true});
    return stored && !(znode::allowed(*stored, wire::kRead, caller.identities) &&
                       znode::allowed(*stored, wire::kAdmin, caller.identities));
}

asio::awaitable<http::Response> set_acl(Services& services, Call call, WriteCondition condition) {
    Parameters(call.request).finish();
    Body body(call.request.body);
    const auto acl = body.acl("acl");
    const auto options = condition.with({.version = expected_version(body, condition), .czxid = body.zxid("czxid")});
    const bool keeps_access = body.flag("keep_access").value_or(false) && services.config.core.prepare.check_acls;
    body.finish();
    if (!acl) throw BadRequest{"acl is missing"};
    if (keeps_access && shuts_out(*acl, call.caller))
        co_return error_reply(409, "ShutsOut", "with this ACL, you could no longer read the node, or change its ACL");
    const auto path = valid_path_of(call);
    const auto writer = co_await services.sessions.named_or_shared(call);
    const auto [error, stat] = co_await writer->set_acl(path, *acl, options, kAsValue);
    co_return stat_reply(error, path, stat);
}

// --- delete ----------------------------------------------------------------------------------------------------------

asio::awaitable<http::Response> remove(Services& services, Call call, WriteCondition condition) {
    const auto path = valid_path_of(call);
    if (!call.request.body.empty()) throw BadRequest{"a DELETE request cannot have a body"};
    Parameters parameters(call.request);
    const bool recursive = parameters.flag("recursive");
    const auto version = parameters.number("version", client::kAnyVersion, kVersionMax);
    const auto czxid = parameters.zxid("czxid");
    parameters.finish();
    const auto options =
        condition.with({.version = static_cast<std::int32_t>(version.value_or(client::kAnyVersion)), .czxid = czxid});
    if (!version && !recursive && !condition.present)
        throw BadRequest{"the parameter version is missing; use -1 for any version"};
    if (recursive && znode::special_path(path)) throw BadRequest{path + " cannot be deleted"};
    const auto writer = co_await services.sessions.named_or_shared(call);
    const ops::subtree::Condition of_root{options.version, options.czxid};
    if (recursive) co_return co_await delete_subtree(services, call, *writer, of_root);
    const auto [error] = co_await writer->remove(path, options, kAsValue);
    if (error) co_return failure_reply(error, path);
    const json answer{{"path", path}};
    co_return json_reply(answer);
}

// --- raw values ------------------------------------------------------------------------------------------------------
// GET and PUT /api/v1/raw/PATH: a node's data as the body, without JSON around them.

asio::awaitable<http::Response> get_raw(Services& services, Call call) {
    Parameters(call.request).finish();
    const auto path = znode_path(call);
    const TreeReader reader(services.queries, call);
    const auto read = [&] { return reader.node(path); };
    const auto cost = [](const core::NodeAnswer& found) { return found.node.data.size(); };
    const auto answer = co_await read_reserving(*call.request.memory, read, cost);
    const auto& [error, node] = answer;
    if (error != wire::ErrorCode::kOk) co_return error_reply(error, path);
    http::Response response;
    response.content_type = "application/octet-stream";  // so no browser shows it as a page
    if (!node.data.null()) response.body = node.data.view();
    response.headers.emplace_back("X-Zabd-Version", std::to_string(node.stat.version));
    response.headers.emplace_back("X-Zabd-Czxid", hex(node.stat.czxid));
    add_entity_tag(response, node.stat);
    co_return response;
}

struct RawWrite {
    std::string path;
    std::string_view data;
    std::optional<client::VersionOptions> expected{};  // if it is given, the node must exist
    bool parents = false;
    bool ephemeral = false;
    bool may_erase = false;  // an empty body may replace data
};

RawWrite raw_write_of(const Call& call, const WriteCondition& condition) {
    Parameters parameters(call.request);
    RawWrite write{.path = checked_path(znode_path(call)), .data = call.request.body};
    const auto version = parameters.number("version", client::kAnyVersion, INT32_MAX);
    const auto czxid = parameters.zxid("czxid");
    if (version || czxid)
        write.expected = {.version = static_cast<std::int32_t>(version.value_or(client::kAnyVersion)), .czxid = czxid};
    write.parents = parameters.flag("parents");
    write.ephemeral = parameters.flag("ephemeral");
    write.may_erase = parameters.flag("empty");
    parameters.finish();
    if (write.expected && (write.parents || write.ephemeral))
        throw BadRequest{"with version or czxid the node must exist, so parents and ephemeral cannot be used"};
    if (write.expected || condition.present)
        write.expected = condition.with(write.expected.value_or(client::VersionOptions()));
    if (write.expected && write.ephemeral)
        throw BadRequest{"with If-Match the node must exist, so ephemeral cannot be used"};
    if (write.ephemeral) require_session(call.request);
    return write;
}

/// nullopt: the node must be created. A request for an ephemeral node overwrites only a node of its own session.
asio::awaitable<std::optional<http::Response>> overwrite_raw(client::Handle writer, RawWrite write) {
    auto options = write.expected.value_or(client::VersionOptions());
    // Clients send an unset variable, an unreadable file and no body at all as an empty body.
    const bool guarded = write.data.empty() && !write.may_erase;
    if (write.ephemeral || guarded) {
        const client::ReadOptions read{.linearizable = guarded};
        const auto [error, stat] = co_await writer.exists(write.path, read, kAsValue);
        if (error) co_return failure_reply(error, write.path);
        if (!stat && write.expected) co_return error_reply(wire::ErrorCode::kNoNode, write.path);
        if (!stat) co_return std::nullopt;
        if (write.ephemeral && static_cast<SessionId>(stat->ephemeral_owner) != writer.session_id())
            co_return error_reply(wire::ErrorCode::kNodeExists, write.path);
        if (guarded && stat->data_length != 0)
            throw BadRequest{write.path + ": the body is empty, but the node has data. To erase them, add empty=true"};
        if (write.ephemeral) options.czxid = stat->czxid;
    }
    const auto [error, stat] = co_await writer.set(write.path, write.data, options, kAsValue);
    if (!write.expected && (error == client::Errc::kNoNode || error == client::Errc::kBadVersion))
        co_return std::nullopt;
    co_return stat_reply(error, write.path, stat);
}

asio::awaitable<http::Response> put_raw(Services& services, Call call, WriteCondition condition) {
    constexpr int kAttemptsMax = 4;  // others may create and delete the node meanwhile
    const auto write = raw_write_of(call, condition);
    const auto writer = co_await services.sessions.named_or_shared(call);
    const client::CreateOptions options{.mode = write.ephemeral ? client::CreateMode::kEphemeral
                                                                : client::CreateMode::kPersistent};
    for (int attempt = 1;; ++attempt) {
        if (!condition.absent) {
            auto overwritten = co_await overwrite_raw(*writer, write);
            if (overwritten) co_return std::move(*overwritten);
        }
        const auto [error, created] =
            co_await create_with_parents(*writer, write.path, write.data, options, write.parents);
        if (!error) co_return node_written_reply(write.path, created.stat, 201);
        if (error != client::Errc::kNodeExists || condition.absent || attempt == kAttemptsMax)
            co_return creation_failure_reply(error, write.path);
    }
}

// --- multi -----------------------------------------------------------------------------------------------------------
// POST /api/v1/multi: several writes and checks in one transaction.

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
    auto answer = parse_json(reply.body);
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
        if (op == "set") item["stat"] = parse_json(stat_text(results.at(i).stat));
        items.push_back(std::move(item));
    }
    const json answer{{"results", std::move(items)}};
    co_return json_reply(answer);
}

}  // namespace

void add_tree_write_routes(Router& router, Services& services) {
    const auto add = [&](Route route) {
        route.takes_conditions = true;
        router.add(std::move(route));
    };
    add({"POST", "/api/v1/tree*", kWritesNodes, conditional(services, create)});
    add({"PUT", "/api/v1/tree*", kWritesNodes, conditional(services, set)});
    add({"DELETE", "/api/v1/tree*", kWritesNodes, conditional(services, remove)});
    add({"PUT", "/api/v1/acl*", kWritesNodes, conditional(services, set_acl, &wire::Stat::aversion)});
    add(reading_state({"GET", "/api/v1/raw*", kReadsNodes,
                       long_poll(services, WaitsFor::kData, std::bind_front(get_raw, std::ref(services)))}));
    add({.method = "PUT",
         .pattern = "/api/v1/raw*",
         .needs = kWritesNodes,
         .handler = conditional(services, put_raw),
         .accepts_any_type = true});
    router.add({"POST", "/api/v1/multi", kWritesNodes, std::bind_front(post_multi, std::ref(services))});
}

}  // namespace zabd::admin
