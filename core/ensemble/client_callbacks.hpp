// What a member must know of its clients, and tell them. Everything else goes the other way: the clients' side calls
// the member.
#pragma once

#include "base/ids.hpp"
#include "core/outputs.hpp"
#include "wire/error_codes.hpp"

#include <functional>

namespace zabd::core {

struct ClientCallbacks {
    /// kNone: the connection has gone.
    std::function<SessionId(ConnectionId)> session_of;
    /// The session's client has connected to another server.
    std::function<void(SessionId, Outputs&)> session_moved;
    /// The leader has refused this write without a transaction.
    std::function<void(SessionId, Xid, wire::ErrorCode, Outputs&)> write_refused;
};

}  // namespace zabd::core
