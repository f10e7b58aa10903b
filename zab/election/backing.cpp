#include "zab/election/backing.hpp"

#include "base/assert.hpp"

namespace zabd::zab {

void WinnerSupport::on(Instant now, const ElectionMessage& message) {
    const auto& received = message.notification;
    const bool decided = received.state == wire::PeerState::kFollowing || received.state == wire::PeerState::kLeading;
    last_messages_[message.from] = {now, received.zabd.has_value(), decided, received.leader, received.round};
}

void WinnerSupport::begin(Instant now, ServerId winner, std::int64_t round) {
    ZABD_ASSERT(now >= begun_at_);
    winner_ = winner;
    round_ = round;
    begun_at_ = now;
    ask_at_ = now + kPollInterval;
}

bool WinnerSupport::asks(Instant now) {
    if (now < ask_at_) return false;
    ask_at_ = now + kPollInterval;
    return true;
}

std::set<ServerId> WinnerSupport::supporters(Instant now) const {
    std::set<ServerId> found;
    for (const auto& [server, received] : last_messages_) {
        const bool counts = received.zabd ? received.decided && now - received.at <= timeout_
                                          : received.decided || received.round == round_;
        if (counts && server_id(received.leader) == winner_) found.insert(server);
    }
    return found;
}

bool WinnerSupport::is_zabd(ServerId server) const {
    const auto found = last_messages_.find(server);
    return found != last_messages_.end() && found->second.zabd;
}

}  // namespace zabd::zab
