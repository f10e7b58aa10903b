#include "session/own_sessions.hpp"

#include "wire/jute.hpp"

#include <algorithm>
#include <cstdint>
#include <string>

namespace zabd::session {
namespace {

wire::SessionTouch touch_of(SessionId session, Millis time) {
    return {session, static_cast<std::int32_t>(time.count())};
}

}  // namespace

void OwnSessions::renew_and_report(SessionId session, Millis timeout, Instant now) {
    auto& own = sessions_[session];
    own.renew(timeout, now);
    if (own.timeout_in_report == timeout) return;
    own.timeout_in_report = timeout;
    report_.push_back(touch_of(session, timeout));
}

Bytes OwnSessions::take_report() {
    std::ranges::stable_sort(report_, {}, &wire::SessionTouch::session);
    std::string table;
    wire::Encoder out(table);
    for (const auto& touch : report_) {
        wire::encode(out, touch);
        if (const auto own = sessions_.find(touch.session); own != sessions_.end()) own->second.timeout_in_report = {};
    }
    report_.clear();
    return Bytes::copy_of(std::string_view(table));
}

bool OwnSessions::misses_heartbeats(SessionId session, Instant now) const {
    const auto own = sessions_.find(session);
    return own != sessions_.end() && now - own->second.heard > own->second.timeout / 2;
}

std::vector<wire::SessionTouch> OwnSessions::with_missed_heartbeats(Instant now) const {
    std::vector<wire::SessionTouch> found;
    for (const auto& [session, own] : sessions_)
        if (misses_heartbeats(session, now))
            found.push_back(touch_of(session, std::max(own.heard + own.timeout - now, Millis(1))));
    std::ranges::sort(found, {}, &wire::SessionTouch::session);
    return found;
}

}  // namespace zabd::session
