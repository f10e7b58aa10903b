#include "admin/api/tree_children.hpp"

#include "admin/reply.hpp"
#include "base/assert.hpp"
#include "base/number.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <compare>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

using nlohmann::json;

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

/// A cursor reads "figure/name".
std::optional<ChildKey> key_in(std::string_view cursor) {
    if (cursor.empty()) return std::nullopt;
    ChildKey key;
    const auto sort_value = take_number_before<decltype(key.sort_value)>('/', cursor);
    if (!sort_value) throw BadRequest{"invalid cursor: use the value of next from the previous page"};
    key.sort_value = *sort_value;
    key.name = cursor;
    return key;
}

/// Keeps the first children after the cursor, of all that it is offered. `page` must outlive it.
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

    [[nodiscard]] json answer(std::size_t total) const {
        auto items = json::array();
        for (const auto& child : kept_) items.push_back(item_of(child));
        std::string next;
        if (remaining_ > kept_.size()) {
            const auto last = key_of(kept_.back());
            next = std::to_string(last.sort_value) + "/" + std::string(last.name);
        }
        return {{"total", total}, {"matching", matching_}, {"items", std::move(items)}, {"next", encode_cursor(next)}};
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

}  // namespace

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

boost::asio::awaitable<http::Response> with_sorted_children(TreeReader reader, SortedPage page, json node,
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
    node["children"] = first.answer(total);
    co_return json_reply(node);
}

}  // namespace zabd::admin
