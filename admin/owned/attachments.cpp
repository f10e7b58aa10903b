#include "admin/owned/attachments.hpp"

#include "admin/owned/session_turns.hpp"
#include "base/assert.hpp"
#include "client/client.hpp"

#include <algorithm>
#include <utility>

namespace zabd::admin {

CallerClient Attachments::join(SessionId session, std::string_view credentials, const TicketPtr& turn) {
    const auto found = entries_.find(session);
    if (found == entries_.end()) return nullptr;
    auto& entry = found->second;
    if (entry.users != 0) return use(session, entry, turn);  // their turn is ours, so the credentials are equal
    const auto& kept = entry.attachment;
    if (!same_credentials(kept.credentials, credentials) || kept.client->state() != client::State::kConnected) {
        drop(session);
        return nullptr;
    }
    idle_.erase(entry.idle_place);
    entry.idle_timer.cancel();
    entry.idle_permit.reset();
    return use(session, entry, turn);
}

CallerClient Attachments::add(SessionId session, Attachment attachment, const TicketPtr& turn) {
    const auto [added, is_new] =
        entries_.emplace(session, Entry{std::move(attachment), boost::asio::steady_timer(executor_)});
    ZABD_ASSERT(is_new);
    return use(session, added->second, turn);
}

CallerClient Attachments::use(SessionId session, Entry& entry, const TicketPtr& turn) {
    if (entry.users++ == 0) entry.requests_before = entry.attachment.client->counters().requests;
    entry.attachment.flags->in_use = true;
    return {entry.attachment.client.get(), [self = shared_from_this(), session, held = turn](client::Client*) mutable {
                self->release(session);
                held.reset();
            }};
}

void Attachments::release(SessionId session) {
    auto& entry = entries_.at(session);
    if (--entry.users != 0) return;
    const auto& client = *entry.attachment.client;
    entry.attachment.flags->in_use = false;
    entry.idle_place = idle_.insert(idle_.end(), session);
    // A request that has timed out may still wait in the core. The end of its connection discards it.
    const auto counters = client.counters();
    if (entry.attachment.flags->may_be_kept && !stopped_ && client.state() == client::State::kConnected &&
        counters.requests == counters.answers)
        entry.idle_permit = room_->try_keep(idle_.size());
    if (!entry.idle_permit) return drop(session);
    if (counters.requests == entry.requests_before) client.ping();  // every request renews its session
    entry.idle_timer.expires_after(std::min<std::chrono::milliseconds>(kIdleMax, client.session_timeout() / 4));
    entry.idle_timer.async_wait([weak = weak_from_this(), session](const boost::system::error_code& cancelled) {
        if (const auto self = weak.lock(); self && !cancelled) self->drop(session);
    });
    if (idle_.size() > kKeptMax) drop_longest_idle();
}

bool Attachments::is_idle(SessionId session) const {
    const auto found = entries_.find(session);
    return found != entries_.end() && found->second.users == 0;
}

void Attachments::drop(SessionId session) {
    if (!is_idle(session)) return;
    idle_.erase(entries_.at(session).idle_place);
    entries_.erase(session);
}

bool Attachments::drop_longest_idle() {
    if (idle_.empty()) return false;
    drop(idle_.front());
    return true;
}

void Attachments::stop() {
    stopped_ = true;
    while (!idle_.empty()) drop_longest_idle();
}

}  // namespace zabd::admin
