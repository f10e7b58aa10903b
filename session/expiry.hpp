// Expiry of silent sessions, in buckets: one per tick.
//
// Rules     a session expires at the first multiple of the tick after now + timeout. That is between `timeout` and
//           `timeout` + tick after its last touch. Each bucket is looked at once.
// Time      is the caller's. It should stand still while sessions cannot be heard.
// Bounds    touch() is O(1) if the bucket stays the same, else O(log buckets).
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <cstddef>
#include <map>
#include <set>
#include <tuple>
#include <vector>

namespace zabd::session {

class Expiry {
public:
    /// `tick` is at least 1 ms.
    explicit Expiry(Millis tick);

    /// The session was heard, or is new: it lives at least until now + timeout, rounded up to the tick. A later
    /// deadline stays, because the client may still rely on the longer timeout that set it.
    void touch(SessionId session, Millis timeout, Instant now);
    /// The same, unless the session is not here.
    void extend(SessionId session, Millis timeout, Instant now);
    void remove(SessionId session);
    /// Removes the sessions whose deadline has passed and appends them to `expired`, in ascending order within a
    /// bucket.
    void advance(Instant now, std::vector<SessionId>& expired);

    /// Buckets and their deadlines, for the four-letter word dump.
    [[nodiscard]] const std::map<Instant, std::set<SessionId>>& buckets() const { return buckets_; }
    [[nodiscard]] bool contains(SessionId session) const { return deadlines_.contains(session); }
    [[nodiscard]] std::size_t size() const { return deadlines_.size(); }

private:
    using Touch = std::tuple<SessionId, Millis, Instant>;

    [[nodiscard]] Instant bucket_of(Instant at) const;
    void leave_bucket(SessionId session, Instant deadline);

    Millis tick_;
    std::map<Instant, std::set<SessionId>> buckets_;
    boost::unordered_flat_map<SessionId, Instant> deadlines_;
    Touch touched_last_;  // since any other change. Requests that arrive together repeat it
};

}  // namespace zabd::session
