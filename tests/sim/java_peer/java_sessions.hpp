// The sessions of a ZooKeeper leader: when they expire, and which learner owns them.
//
// Rules     A session's owner is the learner through which the session first sent a request, or which last had it
//           validated. Requests through any other learner are refused. A learner that reconnects counts as a new owner.
#pragma once

#include "base/ids.hpp"
#include "tests/sim/time.hpp"
#include "wire/error_codes.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace zabd::sim {

class JavaSessions {
public:
    explicit JavaSessions(Duration tick) : tick_(tick) {}

    void track(SessionId session, std::int32_t timeout_ms, Time now);
    void own(SessionId session, LinkId owner);
    void touch(SessionId session, std::int32_t timeout_ms, Time now);
    /// Whether the session may send requests through that learner. A session without an owner gets this one.
    [[nodiscard]] wire::ErrorCode check(SessionId session, LinkId by);
    [[nodiscard]] bool valid(SessionId session) const;
    void close(SessionId session);
    void forget(SessionId session) { sessions_.erase(session); }
    /// Returns the sessions that have timed out. They count as closing from now on.
    [[nodiscard]] std::vector<SessionId> expire(Time now);

private:
    struct Session {
        Time deadline{0};
        LinkId owner = LinkId::kNone;
        bool closing = false;
    };
    Duration tick_;
    std::map<SessionId, Session> sessions_;
};

}  // namespace zabd::sim
