// Clients get new passwords for their sessions, before a server can refuse the old ones.
//
// An ensemble of zabd alone gives its sessions passwords made with a secret key. ZooKeeper servers know only the ones
// that they compute from the session's id. To them such a session has expired when its client arrives. A client adopts
// the password of each connect reply, so it has to reconnect to a zabd server once:
//   1. A ZooKeeper server asks to join. The leader lets it wait (zab::Options::zookeeper_delay) and tells the members.
//      All open sessions accept passwords in ZooKeeper's form from then on.
//   2. Each member waits an eighth of this time, so that all of them have heard of it.
//   3. Until half of the time has passed, it disconnects the clients with keyed passwords, one after the other, if
//      possible when no request of theirs is in flight.
//   4. They reconnect. The ZooKeeper server serves nobody yet, so they arrive at zabd servers, with their sessions.
//
// Steps 2 to 4 also follow when an operator renews the key. The former key holds until a client that was away meanwhile
// must have come back or lost its session. It is kept in memory only.
#include "core/clients/client_sessions.hpp"
#include "wire/ensemble_key.hpp"

#include <string>
#include <utility>

namespace zabd::core {

void ClientSessions::renew_passwords(Outputs& out) {
    const auto now = core_.now.monotonic;
    if (const bool mixed = core_.zab().hard_state().mixed(); mixed != mixed_) {
        mixed_ = mixed;
        to_renew_.clear();
        const auto time = renewal_time(core_.options);
        if (mixed && time != Millis(0)) begin_renewal(time, "that ZooKeeper servers accept", out);
    }
    if (to_renew_.empty()) return;
    const auto time = renewal_time_;
    const auto passed = now - renewal_since_;
    if (mixed_ && passed >= time)
        return to_renew_.clear();  // they might reconnect to the ZooKeeper server, and be refused
    const auto begin = time / 8;
    const auto end = time / 2;
    if (passed < begin || !member_.available()) return;

    const auto left = std::max(end - passed, Millis(0)).count();
    const auto may_stay = renewals_ * static_cast<std::size_t>(left) / static_cast<std::size_t>((end - begin).count());
    for (auto tries = to_renew_.size(); tries > 0 && to_renew_.size() > may_stay; --tries) {
        const auto id = to_renew_.front();
        to_renew_.pop_front();
        auto* client = find(id);
        if (!client || client->phase != Client::Phase::kOpen) continue;
        if (client->queued() != 0 && passed < end) {
            to_renew_.push_back(id);
        } else {
            close(*client, out);
        }
    }
}

void ClientSessions::follow_key(Outputs& out) {
    const auto until = core_.now.monotonic + core_.options.renewal_max + core_.options.session_timeout_max;
    if (accepts_former_key() && !member_.serving()) former_key_until_ = until;  // sessions do not age meanwhile either
    const auto& key = core_.zab().hard_state().secret;
    if (key == key_) return;
    const auto former = std::exchange(key_, key);
    if (!wire::of_one_ensemble(former, key)) return;  // this server has just joined, and nobody else had its key
    former_key_ = former;
    former_key_until_ = until;
    out.items.emplace_back(
        Event{Event::Kind::kPeer, SessionId::kNone, core_.zxid_applied(), "the key of session passwords was renewed"});
    begin_renewal(core_.options.renewal_max, "of the new key", out);
}

void ClientSessions::begin_renewal(Millis time, std::string_view passwords, Outputs& out) {
    renewal_since_ = core_.now.monotonic;
    renewal_time_ = time;
    to_renew_.clear();
    for (const auto id : connections_in_order())
        if (find(id)->keyed_password) to_renew_.push_back(id);
    renewals_ = to_renew_.size();
    if (renewals_ == 0) return;
    out.items.emplace_back(Event{Event::Kind::kPeer, SessionId::kNone, core_.zxid_applied(),
                                 "disconnecting " + std::to_string(renewals_) +
                                     " clients once, so that they get passwords " + std::string(passwords)});
}

}  // namespace zabd::core
