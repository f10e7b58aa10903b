// Tells a learner with a backlog which of its clients may have lost a lock.
//
// Why       Such a learner still answers pings, but its clients get their events late. Leases rule out that their
//           sessions expire meanwhile. But an operator may close a session, or delete its node.
// Rules     The leader answers each report of such a session with a wire::Revocation, inside its next heartbeat.
//           A lost one is repeated after the client's next ping. The learner closes the client's connection.
// Bounds    One entry for each open session at most.
#pragma once

#include "base/ids.hpp"
#include "session/tracker.hpp"
#include "wire/alive.hpp"
#include "wire/txns.hpp"

#include <map>
#include <span>
#include <vector>

namespace zabd::core {

class Revocations {
public:
    /// `dispossessed`: see znode::Changes.
    void applied(const wire::TxnHeader& header, std::span<const SessionId> dispossessed) {
        for (const auto session : dispossessed) dispossessed_[session] = header.zxid;
        if (header.type == wire::OpCode::kCloseSession) dispossessed_.erase(header.session);
    }
    /// The learners of a later leader begin with its history.
    void clear() { dispossessed_.clear(); }

    [[nodiscard]] std::vector<wire::Revocation> of(std::span<const wire::SessionTouch> report,
                                                   const session::Tracker& sessions, Zxid applied) const {
        std::vector<wire::Revocation> revocations;
        for (const auto& touch : report) {
            if (!sessions.knows(touch.session)) {
                revocations.push_back({touch.session, applied});
            } else if (const auto found = dispossessed_.find(touch.session); found != dispossessed_.end()) {
                revocations.push_back({touch.session, found->second});
            }
        }
        return revocations;
    }

private:
    std::map<SessionId, Zxid> dispossessed_;
};

}  // namespace zabd::core
