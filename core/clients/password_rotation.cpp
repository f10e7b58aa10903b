#include "core/clients/password_rotation.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace zabd::core {

void PasswordRotation::key_rotated(Zxid applied, Outputs& out) {
    out.items.emplace_back(
        Event{Event::Kind::kPeer, SessionId::kNone, applied, "the key of session passwords was rotated"});
    begin(options_.sessions.renewal_max, "of the new key", applied, out);
}

void PasswordRotation::update_members(bool mixed, Zxid applied, Outputs& out) {
    if (std::exchange(mixed_, mixed) == mixed) return;
    to_renew_.clear();
    const auto time = renewal_time(options_);
    if (mixed && time != Millis(0)) begin(time, "that ZooKeeper servers accept", applied, out);
}

void PasswordRotation::begin(Millis time, std::string_view passwords, Zxid applied, Outputs& out) {
    since_ = now_.monotonic;
    time_ = time;
    to_renew_.clear();
    for (const auto id : connections_.in_order())
        if (connections_.at(id).keyed_password) to_renew_.push_back(id);
    renewals_ = to_renew_.size();
    if (renewals_ == 0) return;
    out.items.emplace_back(Event{Event::Kind::kPeer, SessionId::kNone, applied,
                                 "disconnecting " + std::to_string(renewals_) +
                                     " clients once, so that they get passwords " + std::string(passwords)});
}

std::vector<Client*> PasswordRotation::take_due(bool available, bool (*is_busy)(const Client&)) {
    if (to_renew_.empty()) return {};
    ZABD_ASSERT(to_renew_.size() <= renewals_);
    const auto passed = now_.monotonic - since_;
    if (mixed_ && passed >= time_) {
        to_renew_.clear();  // they might reconnect to the ZooKeeper server, and be refused
        return {};
    }
    const auto first = time_ / 8;
    const auto last = time_ / 2;
    if (passed < first || !available) return {};

    const auto left = std::max(last - passed, Millis(0)).count();
    const auto span = std::max(last - first, Millis(1)).count();
    const auto may_stay = renewals_ * static_cast<std::size_t>(left) / static_cast<std::size_t>(span);
    std::vector<Client*> due;
    for (auto tries = to_renew_.size(); tries > 0 && to_renew_.size() > may_stay; --tries) {
        const auto id = to_renew_.front();
        to_renew_.pop_front();
        auto* client = connections_.find(id);
        if (!client || client->phase != Client::Phase::kOpen) continue;
        if (is_busy(*client) && passed < last) {
            to_renew_.push_back(id);
        } else {
            due.push_back(client);
        }
    }
    return due;
}

}  // namespace zabd::core
