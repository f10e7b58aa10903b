#include "core/ensemble/shared_sessions.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"
#include "wire/quorum.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace zabd::core {

void SharedSessions::begin_leading(const session::Table& open, Instant now) {
    stop();
    leading_ = true;
    for (const auto& [session, timeout] : open.all()) expiry_.touch(session, timeout, now);
}

void SharedSessions::stop() {
    leading_ = false;
    expiry_ = session::Expiry(tick_);
    expired_.clear();
    reported_.clear();
    reported_at_.clear();
    touched_.clear();
    asked_.clear();
    answers_.clear();
}

void SharedSessions::touch(SessionId session, Millis timeout, Instant now) {
    if (leading_) {
        expiry_.touch(session, timeout, now);
    } else {
        touched_.insert_or_assign(session, timeout);
    }
}

void SharedSessions::remove(SessionId session) {
    expiry_.remove(session);
    reported_.erase(session);
    touched_.erase(session);
}

void SharedSessions::advance(Instant now) {
    constexpr Millis kOverdueMin{500};  // the core gets the time only so often
    for (auto learner = reported_at_.begin(); learner != reported_at_.end();) {
        const auto [link, reported_at] = *learner++;
        if (now - reported_at > std::max(tick_, kOverdueMin)) miss(link, now);
    }
    std::vector<SessionId> expired;
    expiry_.advance(now, expired);
    for (const auto session : expired) reported_.erase(session);
    expired_.insert(expired_.end(), expired.begin(), expired.end());
}

std::optional<SessionId> SharedSessions::next_expired() {
    while (!expired_.empty()) {
        const auto session = expired_.front();
        expired_.pop_front();
        if (!expiry_.contains(session)) return session;
    }
    return std::nullopt;
}

void SharedSessions::touch_through(LinkId link, SessionId session, Millis timeout, Instant now) {
    expiry_.touch(session, timeout, now);
    expect_through(link, session, timeout, now);
}

void SharedSessions::expect_through(LinkId link, SessionId session, Millis timeout, Instant now) {
    ZABD_ASSERT(leading_);
    auto& reported = reported_[session];
    reported = {link, timeout, reported.link == link ? LinkId::kNone : reported.link};
    reported_at_.try_emplace(link, now);
}

void SharedSessions::miss(LinkId link, Instant now) {
    if (reported_at_.erase(link) == 0) return;
    for (auto& [session, reported] : reported_) {
        if (reported.link != link && reported.former != link) continue;
        if (expiry_.contains(session)) expiry_.touch(session, reported.timeout, now);
        reported = {reported.link == link ? reported.former : reported.link, reported.timeout};
    }
    erase_if(reported_, [](const auto& entry) { return entry.second.link == LinkId::kNone; });
}

Bytes SharedSessions::take_touches() {
    std::vector<std::pair<SessionId, Millis>> touched(touched_.begin(), touched_.end());
    touched_.clear();
    std::ranges::sort(touched);
    std::string table;
    wire::Encoder out(table);
    for (const auto& [session, timeout] : touched)
        wire::encode(out, wire::SessionTouch{session, static_cast<std::int32_t>(timeout.count())});
    return Bytes::copy_of(std::string_view(table));
}

void SharedSessions::answer(SessionId session, bool valid, Zxid bound) {
    const auto asked = std::ranges::find(asked_, session, &Asked::session);
    if (asked == asked_.end()) return;
    answers_.push_back({session, asked->connection, valid, bound});
    asked_.erase(asked);
}

std::optional<SharedSessions::Answer> SharedSessions::next_answer(Zxid applied) {
    if (answers_.empty() || answers_.front().bound > applied) return std::nullopt;
    const auto answer = answers_.front();
    answers_.pop_front();
    return answer;
}

}  // namespace zabd::core
