// Gives out session ids.
//
// Format    An id's top byte is the low byte of the server id. On a standalone server, 40 bits of the start time in ms
//           and a counter follow, as in ZooKeeper. On a member, a number above the end of its history follows.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

namespace zabd::session {

class IdSource {
public:
    /// Ids begin with the start time. Call skip() with the ids used before: the clock may have been set back since.
    IdSource(ServerId server, WallTime start);
    SessionId next();
    /// Later ids are above this one, if it belongs to the same server.
    void skip(SessionId used);
    /// Later ids are above the low 56 bits of `last`, the last zxid in the history. While there is a leader, each new
    /// id becomes a later transaction, so none is given twice, even with a wrong clock or a lost disk (hazard Z-67).
    void follow(Zxid last);

private:
    SessionId next_;
};

}  // namespace zabd::session
