// What happens to clients when the leader is lost, and when there is one again.
//
// Without a leader nothing is answered but what turns out to have been committed. Connections stay, and what clients
// send is kept in order. Once this server serves again:
//   1. It closes the connections whose sessions may have been attached elsewhere meanwhile (hazard Z-66). Where the
//      history has a record of that, it has done so while applying it. If records may be missing, because a leader
//      since wrote none or a snapshot has skipped them, it closes all.
//   2. It asks the leader about every other session that is connected here (or itself, if it leads). The question takes
//      a session from nobody. For a dormant session it waits until the client is heard again.
//   3. For each session that is still open and ours it submits the writes again, in order, that it had submitted and
//      not seen applied. Such a write is in no history and never will be: this server has the new leader's whole
//      history; what reached the same leader over an earlier link was committed before it answered (2); and it takes
//      nothing more from that link (hazard Z-44). lost_writes.hpp bounds how often.
//   4. Then it handles the frames that were kept.
// Frames are also kept while a leader is there but does not confirm this server. lease.hpp says when that is, and when
// connections are closed. In read-only mode, clients that accept it may connect again to read after Options::hold_max.
#pragma once

#include "base/time.hpp"
#include "core/clients/availability.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/handshakes.hpp"
#include "core/clients/replies.hpp"
#include "core/clients/request_order.hpp"
#include "core/context.hpp"
#include "core/ensemble/member.hpp"
#include "core/outputs.hpp"

namespace zabd::core {

class Failover {
public:
    /// The references outlive this.
    Failover(const CoreContext& core, const Member& member, ConnectionTable& connections, Availability& availability,
             Handshakes& handshakes, RequestOrder& order, Replies& replies)
        : core_(core),
          member_(member),
          connections_(connections),
          availability_(availability),
          handshakes_(handshakes),
          order_(order),
          replies_(replies) {}

    /// The member has just stopped serving. Afterwards no client is in the phase kOpen.
    void leader_lost();
    /// The member has just begun to serve. Ends read-only mode, and does steps 1 and 2.
    void leader_found(AttachmentsSeen seen, Outputs& out);
    /// A leader's snapshot has replaced the state, so transactions were skipped.
    void state_replaced(Outputs& out);
    /// Closes the clients that have waited enough, or begins read-only mode.
    void time_passed(Outputs& out);
    /// Lets the clients go on that have waited for the leader, if they may now.
    void resume_waiting(Outputs& out);

private:
    void drop_unproven(bool connecting_too, Outputs& out);
    void close_expired_waiters(Outputs& out);
    void begin_read_only(Outputs& out);
    void end_read_only(Outputs& out);

    CoreContext core_;
    const Member& member_;
    ConnectionTable& connections_;
    Availability& availability_;
    Handshakes& handshakes_;
    RequestOrder& order_;
    Replies& replies_;
    Instant next_expiry_check_{};  // when to look for clients that have waited enough
};

}  // namespace zabd::core
