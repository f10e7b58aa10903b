#include "session/local_sessions.hpp"

#include "base/assert.hpp"

#include <algorithm>

namespace zabd::session {
namespace {

/// ZooKeeper answers pings and forwards requests on different threads, so a live link does not bound a request's delay.
constexpr Millis kEndsKeptMin{60'000};

}  // namespace

LocalSessions::LocalSessions(Millis lag_max) : kept_for_(std::max(2 * lag_max, kEndsKeptMin)) {}

void LocalSessions::note_end(SessionId session, Instant now) {
    for (; !ends_.empty() && now - ends_.front().at > kept_for_; ends_.pop_front()) ended_.erase(ends_.front().session);
    if (ended_.insert(session).second) ends_.push_back({session, now});
    ZABD_ASSERT(ends_.size() == ended_.size());
}

void LocalSessions::clear() {
    ends_ = {};
    ended_ = {};
}

bool LocalSessions::may_be_local(SessionId session, ServerId member, const std::set<ServerId>& observers) const {
    const auto opened_by = [&](ServerId server) { return began_at(session, server); };
    if (session == SessionId::kNone || ended_.contains(session)) return false;
    return opened_by(member) || std::ranges::any_of(observers, opened_by);
}

}  // namespace zabd::session
