// Shared by the handlers for sessions, connections and watches.
#pragma once

#include "admin/router.hpp"
#include "admin/services.hpp"
#include "base/ids.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace zabd::admin {

/// Parses an id such as "0x1a2b", with at most 16 digits. nullopt: invalid.
[[nodiscard]] std::optional<std::uint64_t> parse_hex(std::string_view text);

/// The parameter `session`. Throws BadRequest.
[[nodiscard]] SessionId session_parameter(std::string_view text);

void add_watch_routes(Router& router, Services& services);  // watch_lists.cpp

}  // namespace zabd::admin
