// The children of a node that a walk has yet to visit, from plain listings or pages (wire/children_page.hpp).
//
// Bounds    It keeps the replies as they came, and a pointer for each child.
#pragma once

#include "wire/children_page.hpp"

#include <cstddef>
#include <forward_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::recipes::subtree {

class ChildList {
public:
    /// Children whose plain listing is longer stay in the server's order.
    static constexpr std::size_t kSortedBytesMax = 32 << 20;

    struct Child {
        std::string_view name;                      // valid until add()
        std::optional<wire::ChildSummary> summary;  // a plain listing has none
        bool last = false;
    };

    explicit ChildList(bool sorted) : sorted_(sorted) {}

    /// While this holds, ask for the page at cursor(), and add() it.
    [[nodiscard]] bool needs_page() const { return !complete_ && (sorted_ || taken_ == entries_.size()); }
    [[nodiscard]] const std::string& cursor() const { return cursor_; }
    /// False: the reply is malformed, or is a plain listing in place of a further page.
    [[nodiscard]] bool add(std::string reply);

    /// nullopt: there are no more, or a page is needed.
    [[nodiscard]] std::optional<Child> take();

    [[nodiscard]] const wire::Stat& stat() const { return stat_; }  // of the parent, at the first page
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
    [[nodiscard]] bool index(std::string_view entries);

    std::forward_list<std::string> replies_;
    std::vector<const char*> entries_;  // into replies_
    std::size_t taken_ = 0;             // of entries_
    std::size_t bytes_ = 0;
    std::string cursor_;
    wire::Stat stat_;
    bool sorted_;
    bool paged_ = false;
    bool complete_ = false;
};

}  // namespace zabd::recipes::subtree
