#include "session/tracker.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace zabd::session {

// --- transactions ----------------------------------------------------------------------------------------------------

void Tracker::open(SessionId session, Millis timeout, bool zookeeper_password) {
    if (table_.is_open(session)) table_.close(session);
    table_.open(session, timeout, zookeeper_password);
    opening_.erase(session);
    // The timeout runs from here, and not from the connect reply: the client may have left before that.
    if (leads_) expiry_.touch(session, timeout, clock_);
    if (in_ensemble_ && began_at(session, self_)) own_.renew(session, timeout, clock_);
}

void Tracker::close(SessionId session) {
    table_.close(session);
    attachments_.remove(session);
    own_.remove(session);
    closing_.erase(session);
    expiry_.remove(session);
    expiring_.erase(session);
    reporters_.erase(session);
}

void Tracker::attach(SessionId session, Attachment attachment) {
    ZABD_ASSERT(table_.is_open(session));
    attachments_.apply(session, attachment);
    if (attachment.member == self_) {
        own_.renew(session, table_.all().at(session), clock_);
    } else {
        own_.remove(session);
    }
}

void Tracker::restore(Table table) {
    ZABD_ASSERT(!leads_);
    table_ = std::move(table);
    attachments_ = {};
    own_ = {};
}

void Tracker::discard_proposals() {
    opening_.clear();
    closing_.clear();
    expiring_.clear();
    attachments_.discard_proposals();
}

// --- roles -----------------------------------------------------------------------------------------------------------

void Tracker::begin_serving(Role role) {
    ZABD_ASSERT(!leads_);
    ZABD_ASSERT(expiry_.size() == 0);
    leads_ = role.leads;
    if (!role.saw_all_attachments) own_ = {};
    if (!leads_) return;
    for (const auto& [session, timeout] : table_.all()) expiry_.touch(session, timeout, clock_);
    for (const auto& [session, left_ms] : own_.with_missed_heartbeats(clock_))
        resume(session, Millis(left_ms), LinkId::kNone);
}

void Tracker::stop_serving() {
    leads_ = false;
    expiry_ = Expiry(tick_);
    expired_.clear();
    reporters_.clear();
    reported_at_.clear();
}

// --- signs of life ---------------------------------------------------------------------------------------------------

void Tracker::touch(SessionId session, Millis timeout) {
    if (!leads_) return own_.renew_and_report(session, timeout, clock_);
    expiry_.touch(session, timeout, clock_);
    if (in_ensemble_) own_.renew(session, timeout, clock_);
}

void Tracker::note_report(LinkId link, std::span<const wire::SessionTouch> touches) {
    if (!leads_) return;  // not serving yet: begin_serving() will give every session its full timeout
    reported_at_[link] = clock_;
    for (auto next = touches.begin(); next != touches.end();) {
        const auto [session, timeout_ms] = *next++;
        const bool reconnected = next != touches.end() && next->session == session;  // with another timeout
        if (!reconnected && timeout_ms > 0 && accepts(session)) renew(session, Millis(timeout_ms), link);
    }
}

void Tracker::renew(SessionId session, Millis timeout, LinkId link) {
    if (!leads_) return;  // proposing the session's attachment may have ended the role
    expiry_.touch(session, timeout, clock_);
    if (link != LinkId::kNone) expect_reports(session, timeout, link);
}

void Tracker::resume(SessionId session, Millis left, LinkId link) {
    expiry_.remove(session);
    renew(session, left, link);
}

void Tracker::expect_reports(SessionId session, Millis timeout, LinkId link) {
    ZABD_ASSERT(leads_);
    auto& reporters = reporters_[session];
    reporters = {link, timeout, reporters.link == link ? LinkId::kNone : reporters.link};
    reported_at_.try_emplace(link, clock_);
}

void Tracker::learner_lost(LinkId link) {
    if (reported_at_.erase(link) == 0) return;
    for (auto& [session, reporters] : reporters_) {
        if (reporters.link != link && reporters.former != link) continue;
        extend(session, reporters.timeout);
        reporters = {reporters.link == link ? reporters.former : reporters.link, reporters.timeout};
    }
    erase_if(reporters_, [](const auto& entry) { return entry.second.link == LinkId::kNone; });
}

// --- expiry ----------------------------------------------------------------------------------------------------------

void Tracker::find_expired() {
    ZABD_ASSERT(leads_);
    for (auto learner = reported_at_.begin(); learner != reported_at_.end();) {
        const auto [link, reported_at] = *learner++;
        if (clock_ - reported_at > std::clamp(tick_, kOverdueMin, kOverdueMax)) learner_lost(link);
    }
    std::vector<SessionId> expired;
    expiry_.advance(clock_, expired);
    for (const auto session : expired) reporters_.erase(session);
    expired_.insert(expired_.end(), expired.begin(), expired.end());
}

std::optional<SessionId> Tracker::take_expired() {
    while (!expired_.empty()) {
        const auto session = expired_.front();
        expired_.pop_front();
        if (expiry_.contains(session) || !accepts(session)) continue;
        expiring_.insert(session);
        ++expired_count_;
        return session;
    }
    return std::nullopt;
}

void Tracker::check_invariants(std::size_t proposals_in_flight) const {
    ZABD_ASSERT(leads_ || expiry_.size() + expired_.size() + reporters_.size() == 0);
    ZABD_ASSERT(opening_.size() + closing_.size() <= proposals_in_flight);
    for (const auto session : closing_) ZABD_ASSERT(knows(session));
    for (const auto session : expiring_) ZABD_ASSERT(closing_.contains(session));
    for (const auto& [session, reporters] : reporters_) ZABD_ASSERT(reported_at_.contains(reporters.link));
}

}  // namespace zabd::session
