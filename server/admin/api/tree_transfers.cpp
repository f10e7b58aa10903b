// POST /api/v1/copy, move and import, and the recursive delete: the HTTP side of ops/subtree.
//
// Nodes are read with the caller's identities, and written through the caller's session with their ACLs.
//
// Bounds    The subtree is held in memory, so its size and the number of transfers at a time are limited.
#include "server/admin/api/tree_transfers.hpp"

#include "client/client.hpp"
#include "ops/subtree/counters.hpp"
#include "ops/subtree/subtree.hpp"
#include "server/admin/api/tree_reads.hpp"
#include "server/admin/body.hpp"
#include "server/admin/caller_sessions.hpp"
#include "server/admin/json_text.hpp"
#include "server/admin/reply.hpp"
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
using ops::subtree::FoundNode;

constexpr std::size_t kTransferNodesMax = 100'000;
constexpr std::size_t kTransferBytesMax = 64 << 20;  // total of paths, data and ACLs, or an imported file
constexpr std::size_t kTransferNodeBytes = 768;      // memory overhead per node
constexpr std::size_t kDeletedMax = 200'000;
constexpr std::size_t kTransfersMax = 2;
constexpr std::string_view kUnchanged = "nothing was changed";

[[noreturn]] void refuse_transfer(unsigned status, std::string_view code, std::string_view why) {
    throw RequestFailed{error_reply(status, code, fmt::format("{}; {}", why, kUnchanged))};
}

[[noreturn]] void refuse_too_large() {
    refuse_transfer(413, "TooLarge",
                    fmt::format("there are more than {} nodes or {} MiB: use zabctl export and import",
                                kTransferNodesMax, kTransferBytesMax >> 20));
}

http::Response stopped_reply(const ops::subtree::Failure& stopped) {
    if (stopped.effect.empty() && client::may_have_been_applied(stopped.error))  // a read has failed
        return failure_reply(client::Errc::kNotSent, stopped.path);
    const std::string_view effect = stopped.effect.empty() ? kUnchanged : stopped.effect;
    if (stopped.why.empty()) return failure_with_effect(stopped.error, stopped.path, effect);
    const auto message = fmt::format("{}; {}", stopped.why, effect);
    if (stopped.error == client::Errc::kRequestTooLarge)
        return error_reply(413, "TooLarge", message + ". Set in_parts");
    if (stopped.error == client::Errc::kNoAuth) return error_reply(403, "NoAuth", message);
    return error_reply(409, stopped.error == client::Errc::kBadVersion ? "BadVersion" : "Ephemeral", message);
}

std::string transferable(std::string path) {
    if (!znode::valid_path(path)) throw BadRequest{path + ": not a valid path"};
    if (znode::is_at_or_below(path, znode::kSystemPath)) throw BadRequest{path + " is reserved for the servers"};
    return path;
}

FoundNode found_node(const core::NodeView& node) {
    FoundNode found{{node.path, std::nullopt, node.acl, node.kind, node.ttl_ms}, node.stat};
    if (!node.data.null()) found.data = std::string(node.data.view());
    if (!node.readable) found.error = client::Errc::kNoAuth;
    return found;
}

class CallersTree : public ops::subtree::Tree {
public:
    CallersTree(Services& services, const Call& call, client::Client& writer)
        : services_(services), call_(call), reader_(services.queries, call), writer_(writer) {}

    asio::awaitable<std::vector<FoundNode>> look_up(std::vector<std::string> paths) override {
        std::vector<FoundNode> nodes;
        for (const auto& path : paths) {
            auto answer = co_await reader_.node(path, 0);
            answer.node.path = path;
            answer.node.data = {};
            auto& node = nodes.emplace_back(found_node(answer.node));
            if (answer.error != wire::ErrorCode::kOk) node.error = static_cast<client::Errc>(answer.error);
        }
        co_return nodes;
    }

    asio::awaitable<std::vector<FoundNode>> read(std::string root) override {
        std::vector<FoundNode> nodes;
        std::size_t bytes = 0;
        const Visit keep = [&](const core::NodeView& node) {
            bytes += 2 * node.path.size() + call_.request.body.size() + node.data.size();  // the body has the new path
            for (const auto& entry : node.acl) bytes += sizeof entry + entry.id.id.size();
            if (nodes.size() == kTransferNodesMax || bytes > kTransferBytesMax) refuse_too_large();
            call_.request.memory->reserve_now(2 * bytes + nodes.size() * kTransferNodeBytes);
            nodes.push_back(found_node(node));
        };
        const core::WalkQuery query{.below = root, .deep = true, .with_data = true, .with_acl = true};
        co_await walk(query, keep);
        co_return nodes;
    }

    asio::awaitable<std::vector<std::string>> list(std::string root) override {
        std::vector<std::string> paths;
        const Visit keep = [&](const core::NodeView& node) {
            if (paths.size() > kDeletedMax)
                throw BadRequest{
                    fmt::format("there are more than {} nodes below this path: delete them in parts", kDeletedMax)};
            call_.request.memory->use(2 * sizeof(std::string) + node.path.size());
            paths.push_back(node.path);
        };
        const core::WalkQuery query{.below = root, .deep = true};
        co_await walk(query, keep);
        co_return paths;
    }

    client::Client& writer() override { return writer_; }
    [[nodiscard]] ops::subtree::Bounds bounds() const override { return transaction_bounds(services_); }

private:
    using Visit = std::function<void(const core::NodeView&)>;

    asio::awaitable<void> walk(core::WalkQuery query, const Visit& visit) {
        const auto check = [&](wire::ErrorCode error) {
            if (error != wire::ErrorCode::kOk)
                throw ops::subtree::Failure{static_cast<client::Errc>(error), query.below};
        };
        co_await call_.request.memory->reserve(kPageWorkBytes);
        auto top = co_await reader_.node(query.below, query.with_data ? SIZE_MAX : 0);
        if (top.error != wire::ErrorCode::kNoAuth) check(top.error);
        top.node.path = query.below;
        visit(top.node);
        for (bool more = top.node.readable; more; more = !query.cursor.empty()) {
            const auto slice = co_await reader_.walk(query);
            check(slice.error);
            for (const auto& node : slice.nodes) visit(node);
            query.cursor = slice.next;
        }
    }

    Services& services_;
    const Call& call_;
    TreeReader reader_;
    client::Client& writer_;
};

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
    body.finish();
    if (!to) throw BadRequest{"to is missing"};
    const ops::subtree::Relocation wanted{transferable(znode_path(call)), transferable(*to), moves, in_parts, czxid};
    if (znode::is_at_or_below(wanted.to, wanted.from))
        throw BadRequest{fmt::format("the target {} is inside the source {}", wanted.to, wanted.from)};
    const auto writer = co_await services.sessions.shared_only(call);
    CallersTree tree(services, call, *writer);
    const auto written = co_await ops::subtree::relocate(tree, wanted);
    co_return written_reply(wanted.to, written);
}

/// Returns the nodes with their new paths. Yields periodically to other requests.
asio::awaitable<std::vector<ops::subtree::ExportedNode>> parse_import(ops::subtree::ExportReader& reader,
                                                                      std::string_view text, const std::string& root,
                                                                      http::Reservation& memory) {
    const auto executor = co_await asio::this_coro::executor;
    std::vector<ops::subtree::ExportedNode> nodes;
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
    if (const auto complete = reader.finish(); !complete) throw BadRequest{complete.error().where};
    co_return nodes;
}

asio::awaitable<http::Response> import_subtree(Services& services, const Call& call) {
    Parameters parameters(call.request);
    const auto existing = ops::subtree::kExistingNames.find(parameters.text("existing").value_or("fail"));
    parameters.finish();
    if (existing == ops::subtree::kExistingNames.end())
        throw BadRequest{"the parameter existing must be fail, skip or overwrite"};
    const auto root = transferable(znode_path(call));
    ops::subtree::ExportReader reader;
    auto nodes = co_await parse_import(reader, call.request.body, root, *call.request.memory);
    const auto writer = co_await services.sessions.shared_only(call);
    CallersTree tree(services, call, *writer);
    ops::subtree::Written written;
    ops::subtree::NeededCounters counters(root);
    for (const auto& node : nodes) counters.add(node);
    co_await ops::subtree::import_nodes(tree, std::move(nodes), existing->second, written);
    ops::subtree::CounterAdvancer advancer(tree);
    co_await advancer.advance(counters.take_all(), fmt::format("{} nodes were imported", written.nodes));
    written.counters_warning = advancer.warning();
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
    CallersTree tree(services, call, writer);
    try {
        const auto deleted = co_await ops::subtree::remove_all(tree, path, condition);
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
