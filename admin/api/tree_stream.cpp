// GET /api/v1/tree/PATH?recursive=true: streams a subtree, one line of JSON per node.
#include "admin/api/tree_reads.hpp"
#include "admin/auth/path_visibility.hpp"
#include "admin/body.hpp"
#include "admin/json_text.hpp"
#include "admin/reply.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <limits>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

struct ExportOptions {
    std::string path;
    bool data = false;
    bool acl = false;
    Format format = Format::kAuto;
    std::size_t data_max = 0;
};

ExportOptions parse_export_options(const Call& call) {
    Parameters parameters(call.request);
    ExportOptions wanted{.path = znode_path(call)};
    wanted.data = parameters.flag("data");
    wanted.acl = parameters.flag("acl");
    const auto format = format_of(parameters.text("format").value_or("auto"));
    if (!format) throw BadRequest{"the parameter format must be auto, text, json, hex or base64"};
    wanted.format = *format;
    constexpr auto kAll = std::numeric_limits<std::int32_t>::max();
    wanted.data_max = static_cast<std::size_t>(parameters.number("data_max", 0, kAll).value_or(kAll));
    for (const auto* other : {"recursive", "size"}) static_cast<void>(parameters.flag(other));
    parameters.finish();
    return wanted;
}

void append_line(std::string& text, const core::NodeView& node, const ExportOptions& wanted) {
    const DataShown data{wanted.format, wanted.data_max};
    text += export_line(node, wanted.data ? std::optional(data) : std::nullopt, wanted.acl);
}

/// The next slice is read after the client has received the last one, so a slow client costs the memory of one slice,
/// not of the tree. `text`: the line of the top node.
asio::awaitable<void> write_nodes(TreeReader reader, ExportOptions wanted, std::string text, http::Reservation& memory,
                                  http::Stream& out) {
    constexpr std::size_t kLineBytes = 512;
    core::WalkQuery query{.below = wanted.path, .deep = true, .nodes_max = kSliceNodes};
    query.with_data = wanted.data;
    query.with_acl = wanted.acl;
    const auto read = [&] { return reader.walk(query); };
    const auto cost = [&](const core::WalkAnswer& slice) {
        std::size_t bytes = 0;
        for (const auto& node : slice.nodes) bytes += kLineBytes + json_bytes(node, wanted.data_max);
        return bytes;
    };
    std::size_t nodes = 1;
    bool hidden = false;
    for (bool more = true;; more = !query.cursor.empty()) {
        text.shrink_to_fit();
        memory.keep(text.size());
        co_await out.write(text);
        if (!more) co_return;
        std::string().swap(text);
        memory.reset(0);
        co_await memory.reserve(kSliceBytes);
        const auto slice = co_await read_reserving(memory, read, cost);
        // The node was deleted, or the tree was replaced. Abort, so that no client mistakes the export for complete.
        if (slice.error != wire::ErrorCode::kOk) throw boost::system::system_error(asio::error::operation_aborted);
        for (const auto& node : slice.nodes) append_line(text, node, wanted);
        nodes += slice.nodes.size();
        query.cursor = slice.next;
        hidden |= !std::ranges::all_of(slice.nodes, &core::NodeView::readable);
        if (!query.cursor.empty()) continue;
        json end{{"end", true}, {"nodes", nodes}};
        put_hidden(end, hidden);
        text += json_text(end) + "\n";
    }
}

}  // namespace

asio::awaitable<http::Response> stream_tree(TreeReader reader, Call call) {
    auto wanted = parse_export_options(call);
    const auto memory = call.request.memory;
    const auto read = [&] { return reader.node(wanted.path); };
    const auto cost = [&](const core::NodeAnswer& found) {
        return json_bytes(found.node, wanted.data ? wanted.data_max : 0);
    };
    const auto top = co_await read_reserving(*memory, read, cost);
    if (top.error != wire::ErrorCode::kOk) co_return error_reply(top.error, wanted.path);
    std::string line;
    append_line(line, top.node, wanted);
    http::Response response;
    response.content_type = "application/x-ndjson";
    response.stream = [reader, wanted = std::move(wanted), line = std::move(line), memory](http::Stream& out) mutable {
        return write_nodes(reader, wanted, std::move(line), *memory, out);
    };
    co_return response;
}

}  // namespace zabd::admin
