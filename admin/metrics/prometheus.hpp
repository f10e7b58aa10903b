// The metrics at /metrics, in Prometheus' text format.
#pragma once

#include "admin/http/http.hpp"
#include "admin/services.hpp"

#include <boost/asio/awaitable.hpp>

namespace zabd::admin {

/// Runs on the admin thread. The metrics contain no secrets or user names, and of paths only children of the root that
/// any client could list. `services` must outlive the coroutine.
[[nodiscard]] boost::asio::awaitable<http::Response> metrics_reply(Services& services);

}  // namespace zabd::admin
