// setWatches and setWatches2: a client that has reconnected sets its watches again, and gets the events that it missed.
//
// Rules     - If a node has changed since the client's last reply (relativeZxid), a one-shot watch on it fires at once
//             and is not set, as in ZooKeeper.
//           - A persistent watch gets every event since that zxid, in order, from znode::EventReplayBuffer. If those events
//             are no longer kept, a watch that may have missed one gets an event of its own path. All clients
//             understand that as "look again".
//           - Clients report the zxid of their last reply, not of their last event. So the events after that reply come
//             again: no server can know whether they arrived. A client can recognise them by their zxids.
// Bounds    A watch that has missed nothing costs a look-up (znode::LastChanges). Otherwise the kept events are
//           searched, which takes milliseconds if the client has not asked for anything for long.
#pragma once

#include "core/clients/read_context.hpp"
#include "znode/event_replay_buffer.hpp"

#include <functional>
#include <string_view>

namespace zabd::core {

/// Sends an event to the client. kZxidUnknown: only the present state shows that something has changed.
using EmitEvent = std::function<void(Zxid zxid, wire::EventType type, std::string_view path)>;

/// `emit` gets the missed events. They must reach the client before the reply.
wire::ErrorCode set_watches(wire::OpCode op, std::string_view body, const ReadContext& context,
                            const znode::EventReplayBuffer& buffer, const EmitEvent& emit);

}  // namespace zabd::core
