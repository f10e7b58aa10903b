// POST /api/v1/copy, move and import: a subtree is written to a new place.
//
// Access    Nodes are read with the caller's identities, and written through the caller's session with their ACLs.
// Whole     What fits into one request is one transaction. More is written in parts; a move only if the caller says so.
//           A move creates every copy before it deletes anything (subtree_writes.hpp).
// Bounds    The subtree is held in memory, so its size and the number of transfers at a time are limited.
#include "admin/api/subtree_writes.hpp"
#include "admin/api/tree_reads.hpp"
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/reply.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"
#include "ops/past/past.hpp"
#include "wire/hidden_digests.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <span>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using nlohmann::json;

constexpr std::size_t kTransferNodesMax = 100'000;
constexpr std::size_t kTransferBytesMax = 64 << 20;  // of paths, data and ACLs; of an imported file
constexpr std::size_t kTransferNodeBytes = 768;      // of memory, besides these
constexpr std::size_t kTransfersMax = 2;
constexpr std::string_view kUnchanged = "nothing was changed";

/// Thrown to end a transfer with this response.
struct TransferRefused {
    http::Response response;
};

[[noreturn]] void refuse_transfer(unsigned status, std::string_view code, std::string_view why) {
    throw TransferRefused{error_reply(status, code, fmt::format("{}; {}", why, kUnchanged))};
}

[[noreturn]] void refuse_too_large() {
    refuse_transfer(413, "TooLarge",
                    fmt::format("there are more than {} nodes or {} MiB: use zabctl export and import",
                                kTransferNodesMax, kTransferBytesMax >> 20));
}

http::Response failure_with_effect(const std::error_code& error, std::string_view path, std::string_view effect) {
    const auto response = failure_reply(error, path);
    auto body = json::parse(response.body);
    auto& message = body["error"]["message"].get_ref<std::string&>();
    message = fmt::format("{}; {}", message.substr(0, message.rfind(fmt::format("; {}", kUnchanged))), effect);
    return json_reply(body, response.status);
}

std::string transferable(std::string path) {
    if (!znode::valid_path(path)) throw BadRequest{path + ": not a valid path"};
    if (znode::is_at_or_below(path, znode::kSystemPath)) throw BadRequest{path + " belongs to the servers"};
    return path;
}

/// Afterwards this server's tree has all writes that were acknowledged before.
asio::awaitable<std::shared_ptr<client::Client>> synced_writer(Services& services, const Call& call) {
    auto writer = co_await services.sessions.shared_only(call);
    const auto [error] = co_await writer->sync("/", kAsValue);
    if (error) throw TransferRefused{failure_reply(error, "")};
    co_return writer;
}

SubtreeWrites planned(const Services& services, std::vector<NodeWrite> writes, CreationCounts counts) {
    const auto bytes_max = std::min(services.config.frame_bytes_max, client::Options().request_bytes_max);
    return {std::move(writes), std::move(counts), bytes_max};
}

/// `copies`: how many of the writes, at the beginning, are not deletes.
asio::awaitable<void> write_subtree(client::Client& writer, SubtreeWrites& writes, std::size_t copies) {
    for (std::size_t written = 0; !writes.done();) {
        const auto transaction = writes.next();
        const auto [error, results] = co_await writer.multi(transaction.multi, kAsValue);
        if (!error) {
            written += transaction.writes;
            continue;
        }
        const auto failed = static_cast<std::size_t>(
            std::ranges::find(results, std::error_code(error), &client::MultiResult::error) - results.begin());
        const auto path = failed < results.size() ? transaction.paths.at(failed) : "";
        const bool at_delete = written + failed >= copies;  // up to there, each write is one operation
        std::string effect(kUnchanged);
        if (client::may_have_been_applied(error))
            effect = "look at the target before you try again";
        else if (written >= copies)
            effect = "the target has all nodes as they were read; the source keeps those that were not deleted yet";
        else if (written != 0)
            effect = fmt::format("{} of {} nodes were written, and none was deleted", written, copies);
        const bool raced = error == client::Errc::kBadVersion || error == client::Errc::kNotEmpty ||
                           (error == client::Errc::kNoNode && at_delete);
        if (!raced) throw TransferRefused{failure_with_effect(error, path, effect)};
        throw TransferRefused{error_reply(409, "BadVersion", path + " or its children changed meanwhile; " + effect)};
    }
}

// --- copy and move ---

struct SourceTree {
    std::vector<NodeWrite> creations;  // of the copies, parents first
    std::vector<NodeWrite> deletes;    // if it is moved; in the same order
    CreationCounts counts;
    std::size_t ephemerals = 0;
    std::size_t bytes = 0;
};

struct Relocation {
    std::string from, to;
    bool moves = false;
    bool in_parts = false;
};

Relocation relocation_of(const Call& call, bool moves) {
    Parameters(call.request).finish();
    Body body(call.request.body);
    const auto to = body.text("to");
    const bool in_parts = moves && body.flag("in_parts").value_or(false);
    body.finish();
    if (!to) throw BadRequest{"to is missing"};
    Relocation wanted{transferable(znode_path(call)), transferable(*to), moves, in_parts};
    if (znode::is_at_or_below(wanted.to, wanted.from))
        throw BadRequest{fmt::format("the target {} is inside the source {}", wanted.to, wanted.from)};
    return wanted;
}

void add_source_node(const core::NodeView& node, const Relocation& wanted, SourceTree& source) {
    if (!node.readable) refuse_transfer(403, "NoAuth", node.path + ": the caller may not read it");
    if (node.kind == znode::Kind::kEphemeral) {
        if (wanted.moves || node.path == wanted.from)
            refuse_transfer(409, "Ephemeral", node.path + " is ephemeral, and belongs to its session");
        ++source.ephemerals;
        return;
    }
    if (wire::hides_digests(node.acl))
        refuse_transfer(403, "NoAuth", node.path + ": copying the digests in its ACL needs the admin permission");
    ops::past::ExportedNode copy{wanted.to + node.path.substr(wanted.from.size()), std::nullopt, node.acl, node.kind,
                                 node.ttl_ms};
    if (!node.data.null()) copy.data = std::string(node.data.view());
    source.bytes += node.path.size() + copy.path.size() + node.data.size();
    for (const auto& entry : node.acl) source.bytes += sizeof entry + entry.id.id.size();
    if (source.creations.size() == kTransferNodesMax || source.bytes > kTransferBytesMax) refuse_too_large();
    if (wanted.moves) {
        source.deletes.push_back({NodeWrite::Action::kDelete, {node.path, {}, {}}, node.stat.version, copy.path});
        source.counts.emplace(node.path, ops::past::creations_of(node.stat));
    }
    source.creations.push_back({.node = std::move(copy)});
}

asio::awaitable<core::NodeView> readable_node(const TreeReader& reader, std::string path) {
    auto answer = co_await reader.node(path);
    if (answer.error != wire::ErrorCode::kOk) throw TransferRefused{error_reply(answer.error, path)};
    co_return std::move(answer.node);
}

/// Reads every parent before its children, as CreationCounts demands.
asio::awaitable<SourceTree> read_source(const TreeReader& reader, const Relocation& wanted, http::Reservation& memory) {
    co_await memory.reserve(kPageWorkBytes);
    SourceTree source;
    if (wanted.moves) {
        const std::string path(znode::parent_path(wanted.from));
        const auto parent = co_await readable_node(reader, path);
        source.counts.emplace(path, ops::past::creations_of(parent.stat));
    }
    const auto top = co_await readable_node(reader, wanted.from);
    add_source_node(top, wanted, source);
    std::string cursor;
    do {
        core::WalkQuery query{.below = wanted.from, .deep = true, .cursor = cursor, .nodes_max = kSliceNodes};
        query.with_data = query.with_acl = true;
        const auto slice = co_await reader.walk(std::move(query));
        if (slice.error != wire::ErrorCode::kOk) throw TransferRefused{error_reply(slice.error, wanted.from)};
        for (const auto& node : slice.nodes) add_source_node(node, wanted, source);
        memory.reserve_now(2 * source.bytes + source.creations.size() * kTransferNodeBytes);
        cursor = slice.next;
    } while (!cursor.empty());
    co_return source;
}

asio::awaitable<http::Response> relocate(Services& services, const Call& call, bool moves) {
    const auto wanted = relocation_of(call, moves);
    const auto writer = co_await synced_writer(services, call);
    const TreeReader reader(services.queries, call.caller);
    auto source = co_await read_source(reader, wanted, *call.request.memory);
    const auto nodes = source.creations.size();
    std::ranges::move(source.deletes | std::views::reverse, std::back_inserter(source.creations));
    auto writes = planned(services, std::move(source.creations), std::move(source.counts));
    if (moves && !wanted.in_parts && !writes.fit_one_transaction())
        refuse_transfer(413, "TooLarge", "the move does not fit into one transaction, and in_parts is not set");
    co_await write_subtree(*writer, writes, nodes);
    const json answer{{"path", wanted.to}, {"written", nodes}, {"skipped", 0}, {"ephemerals", source.ephemerals}};
    co_return json_reply(answer);
}

// --- import ---

struct ImportPlan {
    std::vector<NodeWrite> writes;
    std::vector<ops::past::ExportedNode> acls;  // to set afterwards, because a transaction cannot
    std::size_t skipped = 0;
    std::size_t ephemerals = 0;
};

/// The nodes with their new paths. Lets other requests in between.
asio::awaitable<std::vector<ops::past::ExportedNode>> parse_import(std::string_view text, const std::string& root,
                                                                   http::Reservation& memory) {
    const auto executor = co_await asio::this_coro::executor;
    ops::past::ExportReader reader;
    std::vector<ops::past::ExportedNode> nodes;
    for (std::size_t lines = 1, path_bytes = 0; !text.empty(); ++lines) {
        const auto line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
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
    if (const auto whole = reader.finish(); !whole) throw BadRequest{whole.error().where};
    co_return nodes;
}

/// For each node, what is at its path now. Without data.
asio::awaitable<std::vector<core::NodeAnswer>> present_nodes(Services& services, const Caller& caller,
                                                             std::span<const ops::past::ExportedNode> nodes) {
    std::vector<std::string> paths;
    for (const auto& node : nodes) paths.push_back(node.path);
    auto query = [paths = std::move(paths), who = caller.identities](server::QueryContext& context) {
        std::vector<core::NodeAnswer> answers;
        for (const auto& path : paths) answers.emplace_back(context.core().inspect().node(path, who)).node.data = {};
        return answers;
    };
    co_return co_await ask(services.queries, std::move(query));
}

void plan_import(ops::past::ExportedNode node, const core::NodeAnswer& present, std::string_view existing,
                 ImportPlan& plan) {
    if (node.kind == znode::Kind::kEphemeral) {
        ++plan.ephemerals;
    } else if (present.error == wire::ErrorCode::kNoNode) {
        plan.writes.push_back({.node = std::move(node)});
    } else if (existing == "overwrite") {
        if (present.node.acl != node.acl) plan.acls.push_back({node.path, {}, node.acl});
        plan.writes.push_back({NodeWrite::Action::kSet, std::move(node), client::kAnyVersion});
    } else if (existing == "skip" || node.path == znode::kRootPath) {
        ++plan.skipped;
    } else {
        refuse_transfer(409, "NodeExists", node.path + ": the node already exists");
    }
}

asio::awaitable<http::Response> import_subtree(Services& services, const Call& call) {
    Parameters parameters(call.request);
    const auto existing = parameters.text("existing").value_or("fail");
    parameters.finish();
    if (existing != "fail" && existing != "skip" && existing != "overwrite")
        throw BadRequest{"the parameter existing must be fail, skip or overwrite"};
    const auto root = transferable(znode_path(call));
    auto nodes = co_await parse_import(call.request.body, root, *call.request.memory);
    const auto writer = co_await synced_writer(services, call);
    ImportPlan plan;
    for (std::span rest(nodes); !rest.empty();) {
        const auto slice = rest.first(std::min(rest.size(), kSliceNodes));
        rest = rest.subspan(slice.size());
        const auto present = co_await present_nodes(services, call.caller, slice);
        for (std::size_t i = 0; i < slice.size(); ++i) plan_import(std::move(slice[i]), present[i], existing, plan);
    }
    const auto written = plan.writes.size();
    auto writes = planned(services, std::move(plan.writes), {});
    co_await write_subtree(*writer, writes, written);
    for (const auto& node : plan.acls) {
        const auto [error, stat] = co_await writer->set_acl(node.path, node.acl, kAsValue);
        if (error) co_return failure_with_effect(error, node.path, "all data were written, but not all ACLs");
    }
    const json answer{{"path", root}, {"written", written}, {"skipped", plan.skipped}, {"ephemerals", plan.ephemerals}};
    co_return json_reply(answer);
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
    } catch (const TransferRefused& refused) {
        co_return refused.response;
    }
}

}  // namespace

void add_transfer_routes(Router& router, Services& services) {
    const auto handler = [&services, running = std::make_shared<std::size_t>(0)](Transfer what) {
        return [&services, running, what](Call call) { return transfer(services, std::move(call), what, running); };
    };
    router.add({"POST", "/api/v1/copy*", AccessRole::kOperator, handler(Transfer::kCopy)});
    router.add({"POST", "/api/v1/move*", AccessRole::kOperator, handler(Transfer::kMove)});
    router.add({"POST", "/api/v1/import*", AccessRole::kOperator, handler(Transfer::kImport), kTransferBytesMax});
}

}  // namespace zabd::admin
