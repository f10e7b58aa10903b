#include "core/ensemble/shared_sessions.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"
#include "wire/quorum.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace zabd::core {

void SharedSessions::begin_leading(const session::Table& open) {
    stop();
    for (const auto& [session, timeout] : open.all()) touch(session, timeout);
}

void SharedSessions::stop() {
    expiry_ = session::Expiry(tick_);
    expired_.clear();
    reported_.clear();
    reported_at_.clear();
    revalidations_.clear();
    answers_.clear();
}

void SharedSessions::remove(SessionId session) {
    expiry_.remove(session);
    reported_.erase(session);
}

void SharedSessions::find_expired() {
    constexpr Millis kOverdueMin{500};  // the core gets the time only so often
    for (auto learner = reported_at_.begin(); learner != reported_at_.end();) {
        const auto [link, reported_at] = *learner++;
        if (clock_ - reported_at > std::max(tick_, kOverdueMin)) miss(link);
    }
    std::vector<SessionId> expired;
    expiry_.advance(clock_, expired);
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

void SharedSessions::touch_through(LinkId link, SessionId session, Millis timeout) {
    touch(session, timeout);
    expect_through(link, session, timeout);
}

void SharedSessions::expect_through(LinkId link, SessionId session, Millis timeout) {
    auto& reported = reported_[session];
    reported = {link, timeout, reported.link == link ? LinkId::kNone : reported.link};
    reported_at_.try_emplace(link, clock_);
}

void SharedSessions::miss(LinkId link) {
    if (reported_at_.erase(link) == 0) return;
    for (auto& [session, reported] : reported_) {
        if (reported.link != link && reported.former != link) continue;
        extend(session, reported.timeout);  // that may be the little time that a dormant session had left
        reported = {reported.link == link ? reported.former : reported.link, reported.timeout};
    }
    erase_if(reported_, [](const auto& entry) { return entry.second.link == LinkId::kNone; });
}

void SharedSessions::answer(SessionId session, bool valid, Zxid bound) {
    const auto pending = std::ranges::find(revalidations_, session, &PendingRevalidation::session);
    if (pending == revalidations_.end()) return;
    answers_.push_back({session, pending->connection, valid, bound});
    revalidations_.erase(pending);
}

std::optional<SharedSessions::Answer> SharedSessions::next_answer(Zxid applied) {
    if (answers_.empty() || answers_.front().bound > applied) return std::nullopt;
    const auto answer = answers_.front();
    answers_.pop_front();
    return answer;
}

}  // namespace zabd::core
