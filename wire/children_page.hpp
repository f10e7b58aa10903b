// zabd's extension of getChildren2, which lists any number of children in pages, in the order of their creation.
//
// Format    After the request's own fields: a cursor as a string, and kPageMark. The first page has an empty cursor. The
//           reply is a ChildrenPage. No watch is set.
// Errors    BadArguments: the cursor is of another server, and this one cannot tell where to go on.
//
// A child that exists throughout is on exactly one page, and one that is newer than the first page is on none.
// ZooKeeper ignores the extension, and lists all names.
#pragma once

#include "wire/stat.hpp"

#include <cstdint>
#include <string_view>

namespace zabd::wire {

inline constexpr std::string_view kPageMark = "zabd-page";
inline constexpr std::int32_t kPageTag = -2;  // where a plain listing has its count

/// What spares a walk further requests, or lets it bound their replies.
struct ChildSummary {
    /// kPlain: it is persistent, and has had the open ACL since its creation. kUnreadable: the numbers are 0.
    enum class Kind : std::uint8_t { kUnreadable, kPlain, kOther };
    Kind kind = Kind::kUnreadable;
    std::int32_t children = 0;
    std::int32_t list_bytes = 0;  // of its plain listing; at most INT32_MAX
    std::int32_t data_bytes = 0;
    static void fields(auto& self, auto&& visit) { visit(self.kind, self.children, self.list_bytes, self.data_bytes); }
};

struct ChildrenPage {
    std::int32_t tag = kPageTag;
    std::string_view entries;     // for each child, its name and a ChildSummary
    std::string_view next;        // the cursor of the next page; empty: this is the last one
    std::int64_t list_bytes = 0;  // of the plain listing
    Stat stat;
    static void fields(auto& self, auto&& visit) {
        visit(self.tag, self.entries, self.next, self.list_bytes, self.stat);
    }
};

}  // namespace zabd::wire
