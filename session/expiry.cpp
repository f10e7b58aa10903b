#include "session/expiry.hpp"

#include "base/assert.hpp"

namespace zabd::session {

Expiry::Expiry(Millis tick) : tick_(tick) { ZABD_ASSERT(tick >= Millis(1)); }

void Expiry::touch(SessionId session, Millis timeout, Instant now) {
    ZABD_ASSERT(timeout > Millis(0));
    if (touched_last_ == Touch{session, timeout, now}) return;
    touched_last_ = {session, timeout, now};
    const auto deadline = bucket_of(now + timeout);
    const auto [at, added] = deadlines_.try_emplace(session, deadline);
    if (!added && at->second >= deadline) return;
    if (!added) leave_bucket(session, at->second);
    at->second = deadline;
    buckets_[deadline].insert(session);
}

void Expiry::extend(SessionId session, Millis timeout, Instant now) {
    if (contains(session)) touch(session, timeout, now);
}

void Expiry::remove(SessionId session) {
    touched_last_ = {};
    const auto at = deadlines_.find(session);
    if (at == deadlines_.end()) return;
    leave_bucket(session, at->second);
    deadlines_.erase(at);
}

void Expiry::advance(Instant now, std::vector<SessionId>& expired) {
    touched_last_ = {};
    while (!buckets_.empty() && buckets_.begin()->first <= now) {
        const auto due = buckets_.extract(buckets_.begin());
        for (const auto session : due.mapped()) {
            deadlines_.erase(session);
            expired.push_back(session);
        }
    }
}

Instant Expiry::bucket_of(Instant at) const {
    const auto into_tick = at.time_since_epoch() % tick_;  // negative for times before the clock's epoch
    const auto begin = at - (into_tick < Millis(0) ? into_tick + tick_ : into_tick);
    return begin + tick_;
}

void Expiry::leave_bucket(SessionId session, Instant deadline) {
    const auto bucket = buckets_.find(deadline);
    ZABD_ASSERT(bucket != buckets_.end());
    bucket->second.erase(session);
    if (bucket->second.empty()) buckets_.erase(bucket);
}

}  // namespace zabd::session
