// Shared by the handlers for sessions, connections and watches.
#pragma once

#include "admin/router.hpp"
#include "admin/services.hpp"
#include "base/ids.hpp"

#include <string_view>

namespace zabd::admin {

/// The parameter `session`. Throws BadRequest.
[[nodiscard]] SessionId session_parameter(std::string_view text);

void add_watch_routes(Router& router, Services& services);  // watches.cpp

}  // namespace zabd::admin
