// GET and PUT /api/v1/raw/PATH: a node's data as the body, without JSON around them.
#include "admin/api/long_polls.hpp"
#include "admin/api/node_bodies.hpp"
#include "admin/api/tree_reads.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/parents.hpp"
#include "admin/reply.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"

#include <nlohmann/json.hpp>

#include <functional>
#include <optional>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;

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
    co_return response;
}

struct RawWrite {
    std::string path;
    std::string_view data;
    std::optional<client::VersionOptions> expected{};  // if it is given, the node must exist
    std::optional<client::CreateMode> parents{};
    bool ephemeral = false;
};

RawWrite raw_write_of(const Call& call) {
    Parameters parameters(call.request);
    RawWrite write{.path = checked_path(znode_path(call)), .data = call.request.body};
    const auto version = parameters.number("version", client::kAnyVersion, INT32_MAX);
    const auto czxid = parameters.zxid("czxid");
    if (version || czxid)
        write.expected = {.version = static_cast<std::int32_t>(version.value_or(client::kAnyVersion)), .czxid = czxid};
    write.parents = parents_mode(parameters);
    write.ephemeral = parameters.flag("ephemeral");
    parameters.finish();
    if (write.expected && (write.parents || write.ephemeral))
        throw BadRequest{"with version or czxid the node must exist, so parents and ephemeral cannot be used"};
    if (write.ephemeral) require_session(call.request);
    return write;
}

http::Response raw_written_reply(const std::string& path, const wire::Stat& stat, unsigned status) {
    return json_reply({{"path", path}, {"stat", json_of(stat)}}, status);
}

/// nullopt: it has to be created. A request for an ephemeral node overwrites only a node of its own session.
asio::awaitable<std::optional<http::Response>> overwrite_raw(client::Handle writer, RawWrite write) {
    auto options = write.expected.value_or(client::VersionOptions());
    if (write.ephemeral) {
        const auto [error, stat] = co_await writer.exists(write.path, kAsValue);
        if (error) co_return failure_reply(error, write.path);
        if (!stat) co_return std::nullopt;
        if (static_cast<SessionId>(stat->ephemeral_owner) != writer.session_id())
            co_return error_reply(wire::ErrorCode::kNodeExists, write.path);
        options.czxid = stat->czxid;
    }
    const auto [error, stat] = co_await writer.set(write.path, write.data, options, kAsValue);
    if (!write.expected && (error == client::Errc::kNoNode || error == client::Errc::kBadVersion))
        co_return std::nullopt;
    co_return error ? failure_reply(error, write.path) : raw_written_reply(write.path, stat, 200);
}

asio::awaitable<http::Response> put_raw(Services& services, Call call) {
    constexpr int kAttemptsMax = 4;  // others may create and delete the node meanwhile
    const auto write = raw_write_of(call);
    const auto writer = co_await services.sessions.named_or_shared(call);
    const client::CreateOptions options{.mode = write.ephemeral ? client::CreateMode::kEphemeral
                                                                : client::CreateMode::kPersistent};
    for (int attempt = 1;; ++attempt) {
        auto overwritten = co_await overwrite_raw(*writer, write);
        if (overwritten) co_return std::move(*overwritten);
        const auto [error, created] =
            co_await create_with_parents(*writer, write.path, write.data, options, write.parents);
        if (!error) co_return raw_written_reply(write.path, created.stat, 201);
        if (error != client::Errc::kNodeExists || attempt == kAttemptsMax)
            co_return creation_failure_reply(error, write.path);
    }
}

}  // namespace

void add_raw_routes(Router& router, Services& services) {
    router.add({"GET", "/api/v1/raw*", AccessRole::kReader,
                long_poll(services, Watched::kData, std::bind_front(get_raw, std::ref(services)))});
    router.add({.method = "PUT",
                .pattern = "/api/v1/raw*",
                .needs = AccessRole::kOperator,
                .handler = std::bind_front(put_raw, std::ref(services)),
                .accepts_any_type = true});
}

}  // namespace zabd::admin
