// Checks a request, calls its handler and completes the response.
#pragma once

#include "admin/auth/access.hpp"
#include "admin/router.hpp"
#include "admin/services.hpp"
#include "net/http/http.hpp"

#include <boost/asio/awaitable.hpp>

namespace zabd::admin {

/// Checks access, and only then reserves memory and reads the body. Calls the route's handler, and adds the common
/// headers. The references must outlive the coroutine.
[[nodiscard]] boost::asio::awaitable<http::Response> dispatch(const Router& router, Access& access, Services& services,
                                                              http::Request request);

/// Adds the headers against caching, MIME sniffing, framing and referrers, unless the handler has set them.
void add_common_headers(http::Response& response);

}  // namespace zabd::admin
