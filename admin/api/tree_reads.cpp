#include "admin/api/tree_reads.hpp"

#include "admin/api/long_polls.hpp"
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/preconditions.hpp"
#include "admin/reply.hpp"
#include "admin/search_pattern.hpp"
#include "base/assert.hpp"
#include "base/number.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;

constexpr std::size_t kSnapshotPageBytes = 64 << 10;

// --- sorted children -------------------------------------------------------------------------------------------------
// A node's children, sorted and filtered: GET /api/v1/tree/PATH?order=...
//
// Bounds    The tree keeps children in order of creation, so every page looks at all of them, in slices. Filtering and
//           sorting happen on the admin thread, which holds one slice and one page.
//
// - The cursor is the sort key of the last child of a page. So it stays valid whatever happens to the tree.
// - A child that the caller may not read is sorted as if its stat were all zeros.

struct ChildOrder {
    std::int64_t (*sort_value)(const wire::Stat&) = nullptr;  // the name breaks ties
    bool descending = false;
    std::shared_ptr<const SearchPattern> filter{};  // of names; null: all
};

struct SortedPage {
    std::string path;
    ChildOrder order;
    std::size_t limit = 0;
    std::string cursor{};
};

constexpr std::size_t kSortedSliceNodes = 1000;  // the most that a query may look at

constexpr std::pair<std::string_view, std::int64_t (*)(const wire::Stat&)> kChildOrders[] = {
    {"name", [](const wire::Stat&) -> std::int64_t { return 0; }},
    {"children", [](const wire::Stat& stat) -> std::int64_t { return stat.num_children; }},
    {"size", [](const wire::Stat& stat) -> std::int64_t { return stat.data_length; }},
    {"version", [](const wire::Stat& stat) -> std::int64_t { return stat.version; }},
    {"modified", [](const wire::Stat& stat) -> std::int64_t { return stat.mtime; }},
};

struct ChildKey {
    std::int64_t sort_value = 0;
    std::string_view name;
};

/// The case of ASCII letters decides only between names that are otherwise equal.
std::strong_ordering compare_keys(const ChildKey& one, const ChildKey& other) {
    if (one.sort_value != other.sort_value) return one.sort_value <=> other.sort_value;
    const auto folded = [](unsigned char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : int{c}; };
    const auto order =
        std::lexicographical_compare_three_way(one.name.begin(), one.name.end(), other.name.begin(), other.name.end(),
                                               [&](char a, char b) { return folded(a) <=> folded(b); });
    return std::is_neq(order) ? order : one.name <=> other.name;
}

/// A cursor has the form "sort value/name".
std::optional<ChildKey> key_in(std::string_view cursor) {
    if (cursor.empty()) return std::nullopt;
    ChildKey key;
    const auto sort_value = take_number_before<decltype(key.sort_value)>('/', cursor);
    if (!sort_value) throw BadRequest{"invalid cursor: use the value of next from the previous page"};
    key.sort_value = *sort_value;
    key.name = cursor;
    return key;
}

/// Selects the first page of children after the cursor from all slices offered. `page` must outlive it.
class FirstChildren {
public:
    explicit FirstChildren(const SortedPage& page) : page_(page), after_(key_in(page.cursor)) {
        ZABD_ASSERT(page.limit > 0);
    }

    void offer(std::vector<core::NodeView> slice) {
        const auto& filter = page_.order.filter;
        const auto last = kept_.size() == page_.limit ? std::optional(key_of(kept_.back())) : std::nullopt;
        std::erase_if(slice, [&](const core::NodeView& child) {
            const auto key = key_of(child);
            if (filter && !filter->matches(key.name)) return true;
            ++matching_;
            if (after_ && !before(*after_, key)) return true;
            ++remaining_;
            return last && !before(key, *last);
        });
        if (!slice.empty()) keep(std::move(slice));
    }

    [[nodiscard]] std::size_t answer_bytes() const {
        std::size_t bytes = 0;
        for (const auto& child : kept_) bytes += kItemBytes + json_bytes(child);
        return bytes;
    }

    [[nodiscard]] std::string answer(const core::NodeView& parent, DataShown data, std::size_t total) const {
        ItemPage items;
        for (const auto& child : kept_) items.add(child);
        std::string next;
        if (remaining_ > kept_.size()) {
            const auto last = key_of(kept_.back());
            next = std::to_string(last.sort_value) + "/" + std::string(last.name);
        }
        return items.as_children_of(parent, data, {.total = total, .matching = matching_, .cursor = next});
    }

private:
    [[nodiscard]] ChildKey key_of(const core::NodeView& child) const {
        return {page_.order.sort_value(child.stat), znode::base_name(child.path)};
    }

    [[nodiscard]] bool before(const ChildKey& one, const ChildKey& other) const {
        const auto order = compare_keys(one, other);
        return page_.order.descending ? std::is_gt(order) : std::is_lt(order);
    }

    void keep(std::vector<core::NodeView> candidates) {
        std::ranges::move(kept_, std::back_inserter(candidates));
        std::vector<std::pair<ChildKey, core::NodeView*>> keyed;  // cheaper to sort than the nodes
        keyed.reserve(candidates.size());
        for (auto& child : candidates) keyed.emplace_back(key_of(child), &child);
        std::ranges::sort(keyed, [this](const auto& one, const auto& other) { return before(one.first, other.first); });
        kept_.clear();
        for (const auto& [key, child] : keyed) {
            if (kept_.size() == page_.limit) break;
            // A walk sees a child twice if it is deleted and created again meanwhile.
            if (kept_.empty() || kept_.back().path != child->path) kept_.push_back(std::move(*child));
        }
    }

    const SortedPage& page_;
    std::optional<ChildKey> after_;
    std::vector<core::NodeView> kept_;  // sorted; at most page_.limit
    std::size_t matching_ = 0;
    std::size_t remaining_ = 0;  // those of matching_ that come after the cursor
};

/// Reads the parameters order, descending, filter and match. nullopt: the order of creation. Throws BadRequest.
std::optional<ChildOrder> child_order_of(Parameters& parameters) {
    const auto name = parameters.text("order");
    ChildOrder order{.descending = parameters.flag("descending")};
    if (const auto filter = parameters.text("filter"))
        order.filter = std::make_shared<const SearchPattern>(*filter, match_of(parameters.text("match")));
    if (!name && !order.descending && !order.filter) return std::nullopt;
    for (const auto& [known, sort_value] : kChildOrders)
        if (known == name.value_or("name")) order.sort_value = sort_value;
    if (order.sort_value == nullptr)
        throw BadRequest{"the parameter order must be name, children, size, version or modified"};
    return order;
}

/// Throws BadRequest for an invalid cursor.
boost::asio::awaitable<http::Response> with_sorted_children(TreeReader reader, SortedPage page,
                                                            const core::NodeView& node, DataShown data,
                                                            http::Reservation& memory) {
    FirstChildren first(page);
    std::size_t total = 0;
    std::string cursor;
    do {
        core::WalkQuery query{.below = page.path, .cursor = cursor, .nodes_max = kSortedSliceNodes};
        auto slice = co_await reader.walk(std::move(query));
        if (slice.error != wire::ErrorCode::kOk) co_return error_reply(slice.error, page.path);
        first.offer(std::move(slice.nodes));
        memory.reserve_now(first.answer_bytes());
        total = slice.total;
        cursor = std::move(slice.next);
    } while (!cursor.empty());
    co_return json_text_reply(first.answer(node, data, total));
}

// --- one node --------------------------------------------------------------------------------------------------------

constexpr std::int64_t kDataShownDefault = 64 << 10;
constexpr std::int64_t kDataShownMax = 64 << 20;  // more than a node can hold with the default jute.maxbuffer

struct NodeReadOptions {
    std::string path;
    Format format = Format::kAuto;
    std::size_t data_max = 0;
    std::size_t limit = 0;
    std::string cursor{};
    std::optional<ChildOrder> order{};
};

NodeReadOptions parse_read_options(const Call& call) {
    Parameters parameters(call.request);
    NodeReadOptions wanted{.path = znode_path(call)};
    wanted.format = format_parameter(parameters);
    wanted.data_max =
        static_cast<std::size_t>(parameters.number("data_max", 0, kDataShownMax).value_or(kDataShownDefault));
    wanted.limit = static_cast<std::size_t>(parameters.number("limit", 1, kPageMax).value_or(kPageDefault));
    wanted.cursor = decode_cursor(parameters.text("cursor").value_or(""));
    wanted.order = child_order_of(parameters);
    for (const auto* other : {"recursive", "search", "size"}) static_cast<void>(parameters.flag(other));
    parameters.finish();
    return wanted;
}

asio::awaitable<http::Response> show(TreeReader reader, NodeReadOptions wanted, http::Reservation& memory) {
    const auto read = [&] { return reader.node(wanted.path, wanted.data_max); };
    const auto cost = [&](const core::NodeAnswer& found) {
        const auto children = std::min(wanted.limit, static_cast<std::size_t>(found.node.stat.num_children));
        return json_bytes(found.node, wanted.data_max) + children * kItemBytes + (children == 0 ? 0 : kSliceBytes);
    };
    const auto answer = co_await read_reserving(memory, read, cost);
    const auto& [error, node] = answer;
    memory.use(json_bytes(node, wanted.data_max));
    if (error != wire::ErrorCode::kOk && error != wire::ErrorCode::kNoAuth) co_return error_reply(error, wanted.path);
    const DataShown data{wanted.format, wanted.data_max};
    if (wanted.order && node.readable) {
        SortedPage page{.path = wanted.path, .order = *wanted.order, .limit = wanted.limit, .cursor = wanted.cursor};
        auto sorted = with_sorted_children(reader, std::move(page), node, data, memory);
        auto response = co_await std::move(sorted);
        if (response.status == 200) add_entity_tag_of_body(response, node.stat);
        co_return response;
    }
    ItemPage items;
    std::size_t total = 0;
    auto cursor = node.readable ? wanted.cursor : "";
    bool more = node.stat.num_children != 0 || !cursor.empty();
    while (more) {
        core::WalkQuery query{.below = wanted.path, .cursor = cursor};
        query.nodes_max = std::min(kSliceNodes, wanted.limit - items.size());
        const auto slice = co_await reader.walk(std::move(query));
        if (slice.error != wire::ErrorCode::kOk) co_return error_reply(slice.error, wanted.path);
        for (const auto& child : slice.nodes) {
            memory.use(kItemBytes + json_bytes(child));
            items.add(child);
        }
        total = slice.total;
        cursor = slice.next;
        more = !cursor.empty() && items.size() < wanted.limit;
    }
    auto response = json_text_reply(items.as_children_of(node, data, {.total = total, .cursor = cursor}));
    if (node.readable) add_entity_tag_of_body(response, node.stat);
    co_return response;
}

asio::awaitable<http::Response> get_tree(Services& services, Call call) {
    TreeReader reader(services.queries, call);
    Parameters parameters(call.request);
    const bool recursive = parameters.flag("recursive");
    const bool size = parameters.flag("size");
    const bool search = parameters.text("search").has_value();
    if (recursive + size + search > 1)
        throw BadRequest{"only one of the parameters recursive, search and size can be used"};
    if (recursive) co_return co_await stream_tree(services.queries, std::move(reader), std::move(call));
    if (search) co_return co_await search_tree(std::move(reader), std::move(call));
    if (size) co_return co_await size_of_tree(std::move(reader), std::move(call));
    co_return co_await show(std::move(reader), parse_read_options(call), *call.request.memory);
}

}  // namespace

asio::awaitable<core::TreeAnswer> TreeReader::look_up(core::TreeQuery query) const {
    core::TreeAnswer answer;
    auto begin = [&answer, caller = caller_, continues = std::exchange(begun_, true), query = std::move(query)](
                     server::CommandContext& context, Resume resume) mutable {
        auto done = [&answer, resume = std::move(resume)](core::TreeAnswer found) mutable {
            answer = std::move(found);
            resume();
        };
        context.look_up(caller, std::move(query), continues, std::move(done));
    };
    // Some clients half-close right after the request. So a closed socket counts as a disconnect only after a delay.
    const auto prompt_until = std::chrono::steady_clock::now() + std::chrono::seconds(5);
    auto lookup = begin_on_core(queries_, std::move(begin));
    co_await std::move(lookup);
    if (std::chrono::steady_clock::now() > prompt_until && exchange_->hung_up())
        std::visit([](auto& unwanted) { unwanted = {.error = wire::ErrorCode::kThrottledOp}; }, answer);
    co_return answer;
}

asio::awaitable<core::NodeAnswer> TreeReader::node(std::string path, std::size_t data_bytes_used) const {
    auto lookup = look_up(core::NodeQuery{std::move(path), data_bytes_used});
    auto answer = co_await std::move(lookup);
    co_return std::get<core::NodeAnswer>(std::move(answer));
}

asio::awaitable<core::WalkAnswer> TreeReader::walk(core::WalkQuery query) const {
    auto lookup = look_up(std::move(query));
    auto answer = co_await std::move(lookup);
    co_return std::get<core::WalkAnswer>(std::move(answer));
}

SnapshotReader::SnapshotReader(const TreeReader& reader, std::string root, wire::Scope scope) : reader_(reader) {
    static std::atomic<std::int64_t> id_last{0};
    query_.root = std::move(root);
    query_.request = {wire::SubtreeRequest::Action::kFirstPage, ++id_last, scope};
    query_.bytes_max = kSnapshotPageBytes;
}

SnapshotReader::~SnapshotReader() {
    if (!is_open_) return;
    query_.request.action = wire::SubtreeRequest::Action::kClose;
    reader_.queries_.ask([caller = reader_.caller_, query = query_](server::CommandContext& context) {
        context.look_up(caller, query, true, [](const core::TreeAnswer&) {});
    });
}

asio::awaitable<core::SubtreeAnswer> SnapshotReader::next_page(http::Reservation& memory) {
    using enum wire::BatchStatus;
    constexpr std::size_t kCopies = 4;  // as entries, and as JSON with two hex digits for a byte
    core::SubtreeAnswer page;
    // Only the root can exceed what is reserved. If that has to wait for memory, the snapshot begins again.
    for (auto bytes = query_.bytes_max; bytes != 0;) {
        page = {};
        co_await memory.reserve(kCopies * bytes);
        is_open_ = true;
        auto lookup = reader_.look_up(query_);
        auto answer = co_await std::move(lookup);
        page = std::get<core::SubtreeAnswer>(std::move(answer));
        const bool is_first = query_.request.action == wire::SubtreeRequest::Action::kFirstPage;
        bytes = is_first && !memory.try_reserve(kCopies * page.entries.size()) ? page.entries.size() : 0;
    }
    if (page.error != wire::ErrorCode::kOk) throw RequestFailed{error_reply(page.error, query_.root)};
    is_open_ = page.head.status == kMore;
    if (page.head.status == kNoAuth) throw RequestFailed{error_reply(wire::ErrorCode::kNoAuth, query_.root)};
    if (page.head.status == kInterrupted) throw RequestFailed{error_reply(wire::ErrorCode::kThrottledOp, query_.root)};
    query_.request.action = wire::SubtreeRequest::Action::kNextPage;
    query_.bytes_max = std::max(kSnapshotPageBytes, page.bytes_wanted);
    co_return page;
}

std::size_t json_bytes(const core::NodeView& node, std::size_t data_max) {
    constexpr std::size_t kEntryBytes = 128;
    auto bytes = node.path.size() + std::min(node.data.size(), data_max);
    for (const auto& entry : node.acl) bytes += kEntryBytes + entry.id.id.size();
    return 4 * bytes;  // hex has two digits for a byte
}

std::string znode_path(const Call& call) { return call.rest.empty() ? "/" : call.rest; }

Format format_parameter(Parameters& parameters) {
    const auto format = format_of(parameters.text("format").value_or("auto"));
    if (!format) throw BadRequest{"the parameter format must be auto, text, json, hex or base64"};
    return *format;
}

std::string decode_cursor(std::string_view shown) {
    auto cursor = bytes_of(shown, Format::kHex);
    if (!cursor) throw BadRequest{"invalid cursor: use the value of next from the previous page"};
    return std::move(*cursor);
}

void add_tree_routes(Router& router, Services& services) {
    const auto read = [&services](Call call) { return get_tree(services, std::move(call)); };
    const auto poll = [of_node = long_poll(services, WaitsFor::kDataAndChildren, read),
                       of_subtree = long_poll(services, WaitsFor::kSubtree, read)](Call call) {
        Parameters parameters(call.request);
        const bool deep = parameters.flag("recursive") || parameters.flag("size") || parameters.text("search");
        return (deep ? of_subtree : of_node)(std::move(call));
    };
    router.add(reading_state({.method = "GET",
                              .pattern = "/api/v1/tree*",
                              .needs = kReadsNodes,
                              .handler = poll,
                              .takes_conditions = true}));
}

}  // namespace zabd::admin
