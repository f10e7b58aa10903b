// POST /api/v1/copy, move and import, and the recursive delete: the HTTP side of ops/subtree.
//
// Nodes are read and written through the caller's session.
//
// Bounds    An import is held in memory, so its size is limited. The others hold one batch (recipes/subtree/batches.hpp).
#include "admin/api/tree_transfers.hpp"

#include "admin/api/tree_reads.hpp"
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/json_text.hpp"
#include "admin/reply.hpp"
#include "base/text.hpp"
#include "client/client.hpp"
#include "ops/subtree/counters.hpp"
#include "ops/subtree/import.hpp"
#include "ops/subtree/import_check.hpp"
#include "ops/subtree/relocation.hpp"
#include "ops/subtree/tenant_places.hpp"
#include "recipes/subtree/removal.hpp"
#include "znode/path.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

constexpr std::size_t kTransferNodesMax = 100'000;
constexpr std::size_t kTransferBytesMax = 64 << 20;  // of an imported file, and of its paths
constexpr std::size_t kTransferNodeBytes = 768;      // memory overhead per node
constexpr std::size_t kTransfersMax = 2;
constexpr std::string_view kUnchanged = "nothing was changed";

[[noreturn]] void refuse_transfer(unsigned status, std::string_view code, std::string_view why) {
    throw RequestFailed{error_reply(status, code, fmt::format("{}; {}", why, kUnchanged))};
}

[[noreturn]] void refuse_too_large() {
    refuse_transfer(413, "TooLarge",
                    fmt::format("there are more than {} nodes or {} MiB: use zabctl import", kTransferNodesMax,
                                kTransferBytesMax >> 20));
}

http::Response stopped_reply(const ops::subtree::Failure& stopped) {
    if (stopped.effect.empty() && client::may_have_been_applied(stopped.error))  // a read has failed
        return failure_reply(client::Errc::kNotSent, stopped.path);
    const std::string_view effect = stopped.effect.empty() ? kUnchanged : stopped.effect;
    if (stopped.error == client::Errc::kSnapshotLost)
        return error_reply(503, "NotServing", fmt::format("{}; {}", stopped.why, effect));
    if (stopped.why.empty() || client::is_retryable(stopped.error))
        return failure_with_effect(stopped.error, stopped.path, effect);
    const auto message = fmt::format("{}; {}", stopped.why, effect);
    if (stopped.error == client::Errc::kRequestTooLarge)
        return error_reply(413, "TooLarge", message + ". Set in_parts");
    if (stopped.error == client::Errc::kQuotaExceeded) return error_reply(413, "TooLarge", message);
    if (stopped.error == client::Errc::kNoAuth) return error_reply(403, "NoAuth", message);
    if (stopped.error == client::Errc::kBadArguments) return error_reply(409, "CountersBehind", message);
    if (stopped.error == client::Errc::kNodeExists) return error_reply(409, "NodeExists", message);
    if (stopped.error == client::Errc::kInvalidAcl) return error_reply(400, "BadArguments", message);
    return error_reply(409, stopped.error == client::Errc::kBadVersion ? "BadVersion" : "Ephemeral", message);
}

std::string transferable(std::string path) {
    if (!znode::valid_path(path)) throw BadRequest{path + ": not a valid path"};
    if (znode::is_at_or_below(path, znode::kSystemPath)) throw BadRequest{path + " is reserved for the servers"};
    return path;
}

ops::subtree::Tree tree_for(client::Client& writer, Services& services) {
    const auto free_bytes = [&services] {
        return ask(services.queries,
                   [](server::QueryContext& context) { return context.core().inspect().status().free_state_bytes(); });
    };
    return {writer, transaction_bounds(services), free_bytes,
            [&writer] { return ops::subtree::tenant_places(writer); }};
}

http::Response written_reply(const std::string& path, const ops::subtree::Written& written,
                             const std::optional<std::string>& of_input = {}) {
    nlohmann::json reply{
        {"path", path}, {"written", written.nodes}, {"skipped", written.skipped}, {"ephemerals", written.ephemerals}};
    for (const auto& warning : {of_input, written.warning(), written.counters_warning})
        if (warning) reply["warnings"].push_back(*warning);
    return json_reply(reply);
}

asio::awaitable<http::Response> relocate(Services& services, const Call& call, bool moves) {
    Parameters(call.request).finish();
    Body body(call.request.body);
    const auto to = body.text("to");
    const bool in_parts = moves && body.flag("in_parts").value_or(false);
    const auto czxid = moves ? body.zxid("czxid") : std::nullopt;
    const bool behind = body.flag("allow_counters_behind").value_or(false);
    const bool leaves_open = body.flag("leave_open").value_or(false);
    body.finish();
    if (!to) throw BadRequest{"to is missing"};
    ops::subtree::Relocation wanted{transferable(znode_path(call)), transferable(*to), moves, in_parts, czxid};
    wanted.counters.may_stay_behind = behind;
    wanted.leaves_open = leaves_open;
    if (znode::is_at_or_below(wanted.to, wanted.from))
        throw BadRequest{fmt::format("the target {} is inside the source {}", wanted.to, wanted.from)};
    const auto writer = co_await services.sessions.shared_only(call);
    auto tree = tree_for(*writer, services);
    co_await call.request.memory->reserve(kPageWorkBytes);
    auto relocation = ops::subtree::relocate(tree, wanted, within_memory_of(call));
    const auto written = co_await std::move(relocation);
    co_return written_reply(wanted.to, written);
}

/// Returns the nodes with their new paths. Yields periodically to other requests.
asio::awaitable<std::vector<ops::subtree::ExportedNode>> parse_import(ops::subtree::ExportReader& reader,
                                                                      std::string_view text, const std::string& root,
                                                                      http::Reservation& memory) {
    const auto executor = co_await asio::this_coro::executor;
    std::vector<ops::subtree::ExportedNode> nodes;
    for (std::size_t lines = 1, path_bytes = 0; !text.empty(); ++lines) {
        const auto line = take_until("\n", text);
        if (lines % kSliceNodes == 0) co_await asio::post(executor, asio::use_awaitable);
        memory.reserve_now(parsed_bytes(line));
        auto node = reader.read_line(line);
        if (!node) throw BadRequest{node.error().where};
        if (!*node) continue;
        auto& added = nodes.emplace_back(std::move(**node));
        added.path = transferable(added.path_below(root));
        memory.use(kTransferNodeBytes + root.size() + line.size() + added.acl.size() * sizeof(wire::Acl));
        path_bytes += added.path.size();
        if (nodes.size() > kTransferNodesMax || path_bytes > kTransferBytesMax) refuse_too_large();
    }
    if (const auto complete = reader.finish(); !complete) throw BadRequest{complete.error().where};
    co_return nodes;
}

asio::awaitable<http::Response> import_subtree(Services& services, const Call& call) {
    Parameters parameters(call.request);
    const auto existing = ops::subtree::kExistingNames.find(parameters.text("existing").value_or("fail"));
    ops::subtree::ImportOptions options;
    if (parameters.flag("incomplete")) options.incomplete = ops::subtree::Incomplete::kAccept;
    options.counters.may_stay_behind = parameters.flag("allow_counters_behind");
    options.leaves_open = parameters.flag("leave_open");
    parameters.finish();
    if (existing == ops::subtree::kExistingNames.end())
        throw BadRequest{"the parameter existing must be fail, skip or overwrite"};
    const auto root = transferable(znode_path(call));
    options.existing = existing->second;
    ops::subtree::ExportReader reader(options.incomplete);
    auto nodes = co_await parse_import(reader, call.request.body, root, *call.request.memory);
    const auto writer = co_await services.sessions.shared_only(call);
    auto tree = tree_for(*writer, services);
    ops::subtree::ImportCheck check(root, options);
    for (const auto& node : nodes) check.announce(node);
    co_await check.add(tree, nodes);
    co_await check.finish(tree);
    ops::subtree::Written written;
    ops::subtree::NeededCounters counters(root);
    for (const auto& node : nodes) counters.add(node);
    co_await ops::subtree::import_nodes(tree, std::move(nodes), existing->second, written);
    ops::subtree::CounterAdvancer advancer(tree, options.counters);
    const auto effect = fmt::format("{} nodes were imported", written.nodes);
    co_await advancer.advance(counters.take_all(), effect);
    written.counters_warning = advancer.finish(effect);
    co_return written_reply(root, written, reader.warning());
}

enum class Transfer : std::uint8_t { kCopy, kMove, kImport };

/// `running` counts the transfers of all routes.
asio::awaitable<http::Response> transfer(Services& services, Call call, Transfer what,
                                         std::shared_ptr<std::size_t> running) {
    ++*running;
    const auto leave = [](std::size_t* count) { --*count; };
    const std::unique_ptr<std::size_t, decltype(leave)> place(running.get(), leave);
    try {
        if (*running > kTransfersMax)
            refuse_transfer(503, "Busy", fmt::format("{} copies, moves or imports are running", kTransfersMax));
        auto task = what == Transfer::kImport ? import_subtree(services, call)
                                              : relocate(services, call, what == Transfer::kMove);
        co_return co_await std::move(task);
    } catch (const ops::subtree::Failure& stopped) {
        co_return stopped_reply(stopped);
    }
}

}  // namespace

recipes::subtree::Supervision within_memory_of(const Call& call) {
    constexpr std::size_t kWindowBytes = 128 << 10;
    constexpr std::size_t kBatchCopies = 4;  // as read, as reordered, as a transaction, and as a request
    return {.reserve = [memory = call.request.memory](
                           std::size_t bytes) { memory->reserve_now(kPageWorkBytes + kBatchCopies * bytes); },
            .window_bytes = kWindowBytes};
}

http::Response failure_with_effect(const std::error_code& error, std::string_view path, std::string_view effect) {
    const auto response = failure_reply(error, path);
    auto body = parse_json(response.body);
    auto& message = body["error"]["message"].get_ref<std::string&>();
    message = fmt::format("{}; {}", message.substr(0, message.rfind(fmt::format("; {}", kUnchanged))), effect);
    return json_reply(body, response.status);
}

ops::subtree::Bounds transaction_bounds(const Services& services) {
    return {std::min(services.config.net.frame_bytes_max, client::Options().request_bytes_max)};
}

asio::awaitable<http::Response> delete_subtree(Services& services, const Call& call, client::Client& writer,
                                               ops::subtree::Condition condition) {
    const auto path = znode_path(call);
    co_await call.request.memory->reserve(kPageWorkBytes);
    auto removal = recipes::subtree::remove_all(
        writer, {.root = path, .condition = condition, .unreadable = recipes::subtree::Unreadable::kSkip},
        transaction_bounds(services), within_memory_of(call));
    try {
        const auto deleted = co_await std::move(removal);
        const json answer{{"path", path}, {"deleted", deleted}};
        co_return json_reply(answer);
    } catch (const ops::subtree::Failure& stopped) {
        co_return stopped_reply(stopped);
    }
}

void add_transfer_routes(Router& router, Services& services) {
    const auto handler = [&services, running = std::make_shared<std::size_t>(0)](Transfer what) {
        return [&services, running, what](Call call) { return transfer(services, std::move(call), what, running); };
    };
    router.add({"POST", "/api/v1/copy*", kWritesNodes, handler(Transfer::kCopy)});
    router.add({"POST", "/api/v1/move*", kWritesNodes, handler(Transfer::kMove)});
    router.add({"POST", "/api/v1/import*", kWritesNodes, handler(Transfer::kImport), kTransferBytesMax});
}

}  // namespace zabd::admin
