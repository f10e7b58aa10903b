// A node's children, sorted and filtered: GET /api/v1/tree/PATH?order=...
//
// Cost      The tree keeps children in order of creation, so every page looks at all of them, in slices. Filtering and
//           sorting happen on the admin thread, which holds one slice and one page.
// Cursor    is the sort key of the last child of a page. So it stays valid whatever happens to the tree.
// ACLs      A child that the caller may not read is sorted as if its figures were zero.
#pragma once

#include "admin/api/tree_reads.hpp"
#include "admin/body.hpp"
#include "admin/search_pattern.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace zabd::admin {

struct ChildOrder {
    std::int64_t (*sort_value)(const wire::Stat&) = nullptr;  // decides first, and then the name
    bool descending = false;
    std::shared_ptr<const SearchPattern> filter{};  // of names; null: all
};

/// Reads the parameters order, descending, filter and match. nullopt: the order of creation. Throws BadRequest.
[[nodiscard]] std::optional<ChildOrder> child_order_of(Parameters& parameters);

struct SortedPage {
    std::string path;
    ChildOrder order;
    std::size_t limit = 0;
    std::string cursor{};
};

/// Answers with `node`, to which it adds the member "children". Throws BadRequest for an invalid cursor.
[[nodiscard]] boost::asio::awaitable<http::Response> with_sorted_children(TreeReader reader, SortedPage page,
                                                                          nlohmann::json node,
                                                                          http::Reservation& memory);

}  // namespace zabd::admin
