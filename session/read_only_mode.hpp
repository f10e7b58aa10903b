// Whether this server lets clients read without a leader, and the sessions that it has opened meanwhile.
//
// A session that is opened in this mode is called a reader. It is in no history, so no other server knows it, and this
// server alone expires it. Readers outlast the mode: if a reader's client reconnects in time, a createSession makes it
// an ordinary session with the same id.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <map>
#include <vector>

namespace zabd::session {

class ReadOnlyMode {
public:
    [[nodiscard]] bool active() const { return active_; }
    void begin() {
        ZABD_ASSERT(!active_);
        active_ = true;
    }
    void end() {
        ZABD_ASSERT(active_);
        active_ = false;
    }

    /// Adds a reader, or renews one. It expires at `deadline`.
    void keep_reader(SessionId session, Instant deadline) {
        ZABD_ASSERT(active_);
        ZABD_ASSERT(session != SessionId::kNone);
        deadlines_[session] = deadline;
    }
    [[nodiscard]] bool is_reader(SessionId session) const { return deadlines_.contains(session); }
    [[nodiscard]] std::size_t reader_count() const { return deadlines_.size(); }
    /// False: the session was no reader.
    bool remove_reader(SessionId session) { return deadlines_.erase(session) != 0; }
    /// Removes the readers whose deadlines have come, and returns them in ascending order.
    [[nodiscard]] std::vector<SessionId> expire_readers(Instant now) {
        std::vector<SessionId> expired;
        for (const auto& [session, deadline] : deadlines_)
            if (deadline <= now) expired.push_back(session);
        for (const auto session : expired) deadlines_.erase(session);
        return expired;
    }

private:
    bool active_ = false;
    std::map<SessionId, Instant> deadlines_;  // of the readers
};

}  // namespace zabd::session
