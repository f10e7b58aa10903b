// Answers the paged listing of wire/children_page.hpp. A page is a slice of core/inspect/tree_walk.hpp, so the server
// keeps nothing between two pages.
#pragma once

#include "core/clients/read_context.hpp"
#include "wire/children_page.hpp"
#include "wire/jute.hpp"
#include "wire/opcodes.hpp"

#include <cstddef>
#include <string_view>

namespace zabd::core {

[[nodiscard]] inline bool asks_for_page(wire::OpCode op, std::string_view body) {
    return op == wire::OpCode::kGetChildren2 && body.ends_with(wire::kPageMark);
}

/// The most that the entries of a page take. Only a single long name exceeds it.
[[nodiscard]] std::size_t page_bytes(const znode::Node& parent, const znode::Tree& tree);

wire::ErrorCode list_page(const ReadContext& context, std::string_view body, wire::Encoder& out);

}  // namespace zabd::core
