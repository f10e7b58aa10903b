// Expiry of silent sessions, in buckets: one per tick.
//
// Rule      a session expires at the first multiple of the tick after now + timeout. That is between `timeout` and
//           `timeout` + tick after its last touch. Each bucket is looked at once.
// Pauses    if the machine was paused, sessions had no chance to be heard and must not expire. So if more than half of
//           a session's timeout passes between two calls of advance(), all deadlines move by that time, rounded up to
//           the tick, but to no later time than a touch would set.
// Caller    call advance() more than twice per shortest timeout. Else each call looks like a pause: nothing expires.
// Cost      touch() is O(1) if the bucket stays the same, else O(log buckets). A pause costs O(sessions log sessions).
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

    /// The session was heard, or is new: it lives until now + timeout, rounded up to the tick.
    void touch(SessionId session, Millis timeout, Instant now);
    void remove(SessionId session);
    /// Removes the sessions whose deadline has passed and appends them to `expired`, in ascending order within a
    /// bucket. `now` must not go back.
    void advance(Instant now, std::vector<SessionId>& expired);

    /// Buckets and their deadlines, for the four-letter word dump.
    [[nodiscard]] const std::map<Instant, std::set<SessionId>>& buckets() const { return buckets_; }
    [[nodiscard]] bool contains(SessionId session) const { return entries_.contains(session); }
    [[nodiscard]] std::size_t size() const { return entries_.size(); }

private:
    struct Entry {
        Instant deadline;
        Millis timeout;
    };
    using Touch = std::tuple<SessionId, Millis, Instant>;

    [[nodiscard]] Instant bucket_of(Instant at) const;
    [[nodiscard]] bool is_pause(Millis passed) const;
    /// advanced_to_ must already be the time after the pause.
    void postpone_all(Millis pause);
    void leave_bucket(SessionId session, Instant deadline);
    void remove_timeout(Millis timeout);

    Millis tick_;
    std::map<Instant, std::set<SessionId>> buckets_;
    boost::unordered_flat_map<SessionId, Entry> entries_;
    /// Number of sessions for each timeout. There are few different ones, and the shortest decides what is a pause.
    std::map<Millis, std::size_t> timeouts_;
    Touch touched_last_;  // since any other change. Requests that arrive together repeat it
    Instant advanced_to_{};
    bool started_ = false;
};

}  // namespace zabd::session
