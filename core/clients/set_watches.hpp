// setWatches and setWatches2: a client that has reconnected sets its watches again, and gets the events that it missed.
//
// One-shot  as in ZooKeeper: if the node has changed since the client's last reply (relativeZxid), the watch fires at
//           once and is not set.
// Persistent  the client gets every event since that zxid, in order, as if it had been connected: znode::EventHistory has
//           them.
// History   does not reach back so far: what changed is not known, so a persistent watch that may have missed something
//           gets an event of its own path. All clients understand that as "look again".
// Cost      a watch that has missed nothing costs a look-up (znode::LastChanges). Else the history since then is
//           searched: milliseconds, if the client has not asked for anything for long.
// Repeats   clients report the zxid of their last reply, not of their last event. So events that came between that
//           reply and the loss of the connection come again: no server can know whether they arrived. They carry the
//           zxid of their transaction, by which a client can recognise them.
#pragma once

#include "core/clients/read_context.hpp"
#include "znode/event_history.hpp"

#include <functional>
#include <string_view>

namespace zabd::core {

/// Sends an event to the client. kZxidUnknown: only the present state shows that something has changed.
using EmitEvent = std::function<void(Zxid zxid, wire::EventType type, std::string_view path)>;

/// `emit` gets the missed events. They must reach the client before the reply.
wire::ErrorCode set_watches(wire::OpCode op, std::string_view body, const ReadContext& context,
                            const znode::EventHistory& history, const EmitEvent& emit);

}  // namespace zabd::core
