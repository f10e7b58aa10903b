#include "core/ensemble/local_sessions.hpp"

#include "base/assert.hpp"
#include "znode/prepare.hpp"

#include <algorithm>

namespace zabd::core {
namespace {

/// A member answers pings from another thread than the one that forwards, so its link says little about that queue.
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

bool LocalSessions::admits(const wire::ForwardedRequest& request, ServerId member,
                           const zab::Membership& membership) const {
    const auto has_opened_it = [&](ServerId server) { return began_at(request.session, server); };
    if (request.session == SessionId::kNone || ended_.contains(request.session)) return false;
    if (!has_opened_it(member) && std::ranges::none_of(membership.observers(), has_opened_it)) return false;
    return request.op != wire::OpCode::kCloseSession && znode::requested_ephemerals(request.op, request.body).empty();
}

}  // namespace zabd::core
