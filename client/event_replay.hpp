// Detects duplicate watch events after a reconnect.
//
// zabd sends persistent watches all events since our last reply again, because it cannot know which of them had arrived
// before the connection was lost. They come in the same order, and before the reply that sets the watches. So it is
// enough to know the newest transaction of which events have arrived, and how many of them.
//
// Effects   none.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"

#include <cstddef>

namespace zabd::client {

class EventReplay {
public:
    /// A new connection has begun.
    void connected() {
        rearmings_ = 0;
        known_ = last_;
    }
    /// The client sends this number of setWatches requests. Until their last reply, events may be duplicates.
    void rearm(std::size_t requests) {
        ZABD_ASSERT(rearmings_ == 0);
        rearmings_ = requests;
    }
    /// One of these requests has its reply. True if it was the last one. An unexpected reply is ignored.
    [[nodiscard]] bool rearmed() {
        if (rearmings_ == 0) return false;
        return --rearmings_ == 0;
    }

    /// Call it once for each event. ZooKeeper's events may have no zxid, and then none is a duplicate.
    [[nodiscard]] bool is_duplicate(Zxid zxid) {
        if (zxid == kZxidUnknown) return false;
        if (rearmings_ == 0) {
            if (zxid != last_.zxid) last_ = {zxid, 0};
            ++last_.count;
            return false;
        }
        if (zxid != known_.zxid) return zxid < known_.zxid;
        if (known_.count == 0) return false;
        --known_.count;
        return true;
    }

private:
    struct Events {
        Zxid zxid;
        std::size_t count = 0;
    };

    std::size_t rearmings_ = 0;  // without a reply yet
    Events last_;
    Events known_;  // last_ when this connection began, minus the duplicates seen since
};

}  // namespace zabd::client
