// Long polls (blocking reads): the parameters after and wait_ms, and the header X-Zabd-Change.
//
// The header names the state of the node that was read: the zxid of its last change, or "absent". Passed as `after`, it
// makes the next read wait for a later state. That holds at any member, also at one that lags.
#pragma once

#include "admin/services.hpp"
#include "admin/waiting/node_wait.hpp"

#include <boost/asio/awaitable.hpp>

namespace zabd::admin {

/// A handler that waits if the request has the parameter after, and then calls `read` without the two parameters.
[[nodiscard]] Handler long_poll(Services& services, WaitsFor watched, Handler read);

}  // namespace zabd::admin
