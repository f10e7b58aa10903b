// A session's attachment is the member at which its client has last reconnected (hazard Z-66).
//
// Rules     - The leader proposes a record (wire/attachment.hpp) for each reconnect, and the client gets its connect
//             reply when the record is applied. So the history says which attachment is the newest, also under the next
//             leader. A leader that is low on disk space writes no records, and says so (zab::LogSpaceLow).
//           - Reconnects before this process's start or its last snapshot are unknown. That is safe: the session's
//             former member closes the connection when it applies the record, and it applies all earlier epochs before
//             it serves.
// Bounds    One entry for each open session at most.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

namespace zabd::session {

struct Attachment {
    ServerId member{};
    Zxid zxid;  // of its record
};

class Attachments {
public:
    /// Leader: the attachment counts from now on, until it is discarded. `recorded`: a transaction will apply it.
    void propose(SessionId session, Attachment attachment, bool recorded) {
        ZABD_ASSERT(!recorded || !latest(session) || latest(session)->zxid < attachment.zxid);
        proposed_.insert_or_assign(session, attachment);
    }
    void discard_proposals() { proposed_.clear(); }
    void apply(SessionId session, Attachment attachment) {
        applied_.insert_or_assign(session, attachment);
        const auto proposed = proposed_.find(session);
        if (proposed != proposed_.end() && proposed->second.zxid <= attachment.zxid) proposed_.erase(proposed);
    }
    /// The session has ended.
    void remove(SessionId session) {
        applied_.erase(session);
        proposed_.erase(session);
    }

    [[nodiscard]] bool knows(SessionId session) const { return latest(session) != nullptr; }
    /// The session's newest attachment is at another member than this one, and was recorded after `since`.
    [[nodiscard]] bool elsewhere(SessionId session, ServerId member, Zxid since = {}) const {
        const auto* attachment = latest(session);
        return attachment && attachment->member != member && attachment->zxid > since;
    }

private:
    [[nodiscard]] const Attachment* latest(SessionId session) const {
        for (const auto* table : {&proposed_, &applied_})
            if (const auto found = table->find(session); found != table->end()) return &found->second;
        return nullptr;
    }

    boost::unordered_flat_map<SessionId, Attachment> applied_;
    boost::unordered_flat_map<SessionId, Attachment> proposed_;
};

}  // namespace zabd::session
