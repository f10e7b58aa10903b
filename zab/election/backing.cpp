#include "zab/election/backing.hpp"

#include "base/assert.hpp"

namespace zabd::zab {

void Backing::on(Instant now, const ElectionMessage& message) {
    const auto& said = message.notification;
    const bool decided = said.state == wire::PeerState::kFollowing || said.state == wire::PeerState::kLeading;
    said_[message.from] = {now, said.zabd.has_value(), decided, said.leader, said.round};
}

void Backing::begin(Instant now, ServerId winner, std::int64_t round) {
    ZABD_ASSERT(now >= begun_at_);
    winner_ = winner;
    round_ = round;
    begun_at_ = now;
    ask_at_ = now + kAskEvery;
}

bool Backing::asks(Instant now) {
    if (now < ask_at_) return false;
    ask_at_ = now + kAskEvery;
    return true;
}

std::set<ServerId> Backing::backers(Instant now) const {
    std::set<ServerId> found;
    for (const auto& [server, said] : said_) {
        const bool counts =
            said.zabd ? said.decided && now - said.at <= patience_ : said.decided || said.round == round_;
        if (counts && server_id(said.leader) == winner_) found.insert(server);
    }
    return found;
}

bool Backing::is_zabd(ServerId server) const {
    const auto found = said_.find(server);
    return found != said_.end() && found->second.zabd;
}

}  // namespace zabd::zab
