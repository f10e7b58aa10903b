// GET /api/v1/tree/PATH with the parameters search and size.
#include "admin/api/tree_reads.hpp"
#include "admin/auth/path_visibility.hpp"
#include "admin/body.hpp"
#include "admin/reply.hpp"
#include "admin/search_pattern.hpp"
#include "znode/path.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;
using Clock = std::chrono::steady_clock;

// Limits per request. When one is reached, the answer says where to continue.
constexpr std::size_t kScannedMax = 100'000;
constexpr std::chrono::seconds kSearchMax{2};
constexpr std::chrono::seconds kSizeMax{10};

struct SearchOptions {
    std::string below;
    std::string pattern{};
    Match match = Match::kSubstring;
    bool in_path = false;
    std::size_t limit = 0;
    std::string cursor{};
};

SearchOptions parse_search_options(const Call& call) {
    Parameters parameters(call.request);
    SearchOptions wanted{.below = znode_path(call)};
    wanted.pattern = parameters.text("search").value_or("");
    wanted.match = match_of(parameters.text("match"));
    const bool spans_names = wanted.match != Match::kRegex && wanted.pattern.contains('/');
    const auto in = parameters.text("in").value_or(spans_names ? "path" : "name");
    if (in != "name" && in != "path") throw BadRequest{"the parameter in must be name or path"};
    wanted.in_path = in == "path";
    wanted.limit = static_cast<std::size_t>(parameters.number("limit", 1, kPageMax).value_or(kPageDefault));
    wanted.cursor = decode_cursor(parameters.text("cursor").value_or(""));
    for (const auto* other : {"recursive", "size"}) static_cast<void>(parameters.flag(other));
    parameters.finish();
    return wanted;
}

/// Indexes of at most `max` matching nodes of the slice.
std::vector<std::size_t> matching(const core::WalkAnswer& slice, const SearchPattern& pattern,
                                  const SearchOptions& wanted, std::size_t max) {
    std::vector<std::size_t> indexes;
    for (std::size_t i = 0; i < slice.nodes.size() && indexes.size() < max; ++i) {
        const std::string_view path = slice.nodes[i].path;
        if (pattern.matches(wanted.in_path ? path : znode::base_name(path))) indexes.push_back(i);
    }
    return indexes;
}

}  // namespace

asio::awaitable<http::Response> search_tree(TreeReader reader, Call call) {
    const auto wanted = parse_search_options(call);
    auto& memory = *call.request.memory;
    co_await memory.reserve(kPageWorkBytes + wanted.limit * kItemBytes);
    const SearchPattern pattern(wanted.pattern, wanted.match);
    const auto deadline = Clock::now() + kSearchMax;
    ItemPage matches;
    std::size_t scanned = 0;
    bool hidden = false;
    auto cursor = wanted.cursor;
    auto nodes_max = kSliceNodes;
    for (;;) {
        core::WalkQuery query{.below = wanted.below, .deep = true, .cursor = cursor, .nodes_max = nodes_max};
        const auto slice = co_await reader.walk(std::move(query));
        if (slice.error != wire::ErrorCode::kOk) co_return error_reply(slice.error, wanted.below);
        const auto remaining = wanted.limit - matches.size();
        const auto indexes = matching(slice, pattern, wanted, remaining);
        if (indexes.size() == remaining && indexes.back() + 1 < slice.nodes.size()) {
            // Read the slice again so that it ends at the last match, where the next page begins.
            nodes_max = indexes.back() + 1;
            continue;
        }
        for (const auto index : indexes) {
            memory.use(kItemBytes + json_bytes(slice.nodes[index]));
            matches.add(slice.nodes[index]);
        }
        hidden |= !std::ranges::all_of(slice.nodes, &core::NodeView::readable);
        scanned += slice.nodes_read;
        cursor = slice.next;
        nodes_max = kSliceNodes;
        const bool enough = matches.size() == wanted.limit || scanned >= kScannedMax || Clock::now() >= deadline;
        if (cursor.empty() || enough) break;
    }
    co_return json_text_reply(matches.as_result_of({wanted.below, scanned, hidden, cursor}));
}

asio::awaitable<http::Response> size_of_tree(TreeReader reader, Call call) {
    Parameters parameters(call.request);
    for (const auto* known : {"recursive", "size"}) static_cast<void>(parameters.flag(known));
    parameters.finish();
    const auto path = znode_path(call);
    co_await call.request.memory->reserve(kSliceBytes);
    const auto top = co_await reader.node(path, 0);
    if (top.error != wire::ErrorCode::kOk) co_return error_reply(top.error, path);
    std::size_t nodes = 0;
    std::uint64_t bytes = 0;
    std::size_t ephemerals = 0;
    bool complete = true;
    bool hidden = false;
    const auto count = [&](const core::NodeView& node) {
        ++nodes;
        bytes += node.path.size() + static_cast<std::uint64_t>(node.stat.data_length);
        ephemerals += node.readable && node.kind == znode::Kind::kEphemeral;
        hidden |= !node.readable;  // the data of an unreadable node and the nodes below it are not counted
    };
    count(top.node);
    const auto deadline = Clock::now() + kSizeMax;
    std::string cursor{};
    for (;;) {
        core::WalkQuery query{.below = path, .deep = true, .cursor = cursor, .nodes_max = kSliceNodes};
        const auto slice = co_await reader.walk(std::move(query));
        if (slice.error != wire::ErrorCode::kOk) co_return error_reply(slice.error, path);
        for (const auto& node : slice.nodes) count(node);
        cursor = slice.next;
        if (cursor.empty()) break;
        if (Clock::now() < deadline) continue;
        complete = false;
        break;
    }
    json answer{{"path", path},
                {"nodes", nodes},
                {"bytes", bytes},
                {"ephemerals", ephemerals},
                {"complete", complete && !hidden}};
    put_hidden(answer, hidden);
    co_return json_reply(answer);
}

}  // namespace zabd::admin
