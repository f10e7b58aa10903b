#include "zab/election/bootstrap.hpp"

#include "base/assert.hpp"
#include "zab/branches.hpp"

#include <algorithm>

namespace zabd::zab {
namespace {

using wire::PeerState;

constexpr Millis kObjectionWindow{200};  // time for newer messages to contradict: those that say "empty" may be old

/// The voter never logged anything, or lost log and hard state. If it lost only the log, it reports an epoch.
bool is_empty(const wire::Notification& received) {
    return received.state == PeerState::kLooking &&
           (received.zxid == 0 || (received.zxid == -1 && received.epoch == 0));
}

/// The voter took part in an epoch and lost its log. That log may still be restored, from quarantine or a backup.
bool has_lost_history(const ElectionMessage& message) {
    return message.notification.zxid == -1 && message.notification.epoch > 0;
}

/// The server has a history, had one, or is in an ensemble that runs. Following and leading ZooKeeper servers report
/// epoch 0 until their epoch is established.
bool has_history(const ElectionMessage& message) {
    const auto& received = message.notification;
    if (received.zxid > 0 || has_lost_history(message)) return true;
    if (received.zabd) return received.zabd->established || received.zabd->branch.last != Zxid{};
    return received.state != PeerState::kLooking && received.epoch > 0;
}

/// The voter looks for a leader, or has chosen one that is not established yet and may need our promise too. Only zabd
/// voters count: a ZooKeeper leader would not check its learners again.
bool awaits_epoch(const ElectionMessage& message) {
    const auto& received = message.notification;
    return received.zabd && (received.state == PeerState::kLooking || !received.zabd->established);
}

}  // namespace

Vote vote_of(const wire::Notification& notification) {
    return {notification.leader, notification.zxid, notification.epoch};
}

bool might_found_ensemble(const wire::Notification& notification) {
    return notification.zabd && is_empty(notification);
}

void Bootstrap::begin(Instant now) {
    if (!begun_at_) begun_at_ = now;
}

void Bootstrap::on(Instant now, const ElectionMessage& message) {
    ZABD_ASSERT(membership_.votes(message.from));
    messages_.insert_or_assign(message.from, message);
    heard_at_[message.from] = now;
}

void Bootstrap::note_data(const ElectionMessage& message) {
    const bool abstains = membership_.votes(message.from) && message.notification.leader == wire::kNoVote;
    with_earlier_data_.erase(message.from);
    if (const auto& zabd = message.notification.zabd; zabd && zabd->earlier_data)
        with_earlier_data_.insert(message.from);
    if (has_history(message)) {
        with_data_[message.from] = message.notification.config;
    } else if (!abstains) {
        with_data_.erase(message.from);
    }
}

bool Bootstrap::restored_voter_waits() const {
    return std::ranges::any_of(messages_, [](const auto& entry) {
        const auto& received = entry.second.notification.zabd;
        return awaits_epoch(entry.second) && received->restored &&
               writer_of(received->branch.timelines, received->branch.last) == TimelineId::kNone;
    });
}

Millis Bootstrap::silent_for(Instant now, ServerId voter) const {
    const auto heard = heard_at_.find(voter);
    return now - (heard == heard_at_.end() ? begun_at_.value_or(now) : heard->second);
}

Bootstrap::Verdict Bootstrap::judge(Instant now, const std::set<ServerId>& unreachable, Verdict best) {
    ZABD_ASSERT(best != Verdict::kWait);
    bool all_are_empty = may_be_new(), all_have_copies = true, all_are_present = true;
    for (const auto voter : membership_.voters()) {
        if (voter == self_) continue;
        const auto found = messages_.find(voter);
        if (found == messages_.end()) return Verdict::kWait;
        const auto& message = found->second;
        const bool copied = has_copy(message.notification);
        all_are_empty = all_are_empty && is_empty(message.notification);
        all_have_copies = all_have_copies && copied;
        all_are_present = all_are_present && !absent(now, voter) && !unreachable.contains(voter) &&
                          awaits_epoch(message) && (copied || !has_lost_history(message));
    }
    if (!all_are_empty) all_empty_since_.reset();
    if (all_are_empty && best == Verdict::kNew) {
        if (!all_empty_since_) all_empty_since_ = now;
        const auto wait = membership_.voters().size() == 1 ? Millis(0) : kObjectionWindow;
        return now - *all_empty_since_ >= wait ? Verdict::kNew : Verdict::kWait;
    }
    if (!all_are_present) return Verdict::kWait;
    return all_have_copies && best == Verdict::kCopies ? Verdict::kCopies : Verdict::kSupport;
}

}  // namespace zabd::zab
