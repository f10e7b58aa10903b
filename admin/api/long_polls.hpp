// Long polls (blocking reads): the parameters after and wait_ms, and the header X-Zabd-Change.
//
// The header names the state that was read: a zxid from its last change on, or "absent". Passed as `after`, it makes the
// next read wait for a later state. That holds at any member, also at one that lags.
//
// A node's stat says when it has last changed, so any `after` will do. For the nodes further down only the feed can
// tell. If it does not reach back to `after`, they count as changed.
#pragma once

#include "admin/services.hpp"

#include <cstdint>

namespace zabd::admin {

enum class WaitsFor : std::uint8_t { kData, kDataAndChildren, kSubtree };

/// A handler that waits if the request has the parameter after, and then calls `read` without the two parameters.
[[nodiscard]] Handler long_poll(Services& services, WaitsFor watched, Handler read);

}  // namespace zabd::admin
